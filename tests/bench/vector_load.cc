// The vector part of search.py. It puts the same vectors into a server's index "vectors" and into
// hnswlib, and prints "ready". Then, for each line "ef seconds" of its input, it prints the
// recall@10 and the queries per second of the server, and those of the library. Both get one query
// at a time.
//
//   vector_load PORT COUNT SEED
//
// Another seed gives the same keys other vectors of the same kind.

#include <hiredis/hiredis.h>
#include <hnswlib/hnswlib.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <iostream>
#include <memory>
#include <numeric>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "base/check.h"

namespace kindred {
namespace {

constexpr size_t kDimensions = 768, kLatentDimensions = 24, kQueries = 200, kNeighbors = 10;

using Vector = std::vector<float>;
using Labels = std::vector<size_t>;
using Reply = std::unique_ptr<redisReply, void (*)(void*)>;

// Like embeddings, they have the length 1 and lie near a space of far fewer dimensions.
std::vector<Vector> DrawVectors(size_t count, unsigned seed) {
  std::mt19937 random(1);
  std::normal_distribution<float> normal;
  const auto noise = [&] {
    Vector vector(kDimensions);
    for (float& component : vector) component = normal(random);
    return vector;
  };
  std::vector<Vector> axes(kLatentDimensions), vectors(count);
  std::ranges::generate(axes, noise);
  if (seed != 1) random.seed(seed);
  for (Vector& vector : vectors) {
    vector = noise();
    for (const Vector& axis : axes) {
      const float weight = normal(random);
      for (size_t i = 0; i < kDimensions; ++i) vector[i] += weight * axis[i];
    }
    const float length =
        std::sqrt(std::inner_product(vector.begin(), vector.end(), vector.begin(), 0.0F));
    for (float& component : vector) component /= length;
  }
  return vectors;
}

Reply Checked(void* reply) {
  CHECK(reply != nullptr);
  Reply owned(static_cast<redisReply*>(reply), freeReplyObject);
  if (owned->type == REDIS_REPLY_ERROR) std::cerr << owned->str << '\n';
  CHECK(owned->type != REDIS_REPLY_ERROR);
  return owned;
}

Labels Nearest(const hnswlib::AlgorithmInterface<float>& index, const Vector& query) {
  Labels labels;
  for (auto found = index.searchKnn(query.data(), kNeighbors); !found.empty(); found.pop())
    labels.push_back(found.top().second);
  return labels;
}

Labels Nearest(redisContext* server, const Vector& query, size_t ef) {
  const std::string text = "*=>[KNN 10 @v $v EF_RUNTIME " + std::to_string(ef) + "]";
  const Reply reply =
      Checked(redisCommand(server, "FT.SEARCH vectors %s NOCONTENT DIALECT 2 PARAMS 2 v %b",
                           text.c_str(), query.data(), query.size() * sizeof(float)));
  Labels labels;
  for (size_t i = 1; i < reply->elements; ++i) labels.push_back(std::stoul(reply->element[i]->str));
  return labels;
}

void Measure(const std::vector<Labels>& truth, double seconds,
             const std::function<Labels(size_t)>& search) {
  const auto begin = std::chrono::steady_clock::now();
  double elapsed = 0, queries = 0, hits = 0;
  while (elapsed < seconds) {
    for (size_t i = 0; i < truth.size(); ++i, ++queries) {
      for (const size_t label : search(i)) hits += std::ranges::count(truth[i], label);
    }
    elapsed = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  }
  std::cout << hits / queries / kNeighbors << ' ' << queries / elapsed << ' ';
}

void Run(redisContext* server, size_t count, unsigned seed) {
  const std::vector<Vector> vectors = DrawVectors(count + kQueries, seed);
  std::thread writer([&] {
    for (size_t i = 0; i < count; ++i)
      Checked(
          redisCommand(server, "HSET %lu v %b", i, vectors[i].data(), kDimensions * sizeof(float)));
  });
  hnswlib::InnerProductSpace space(kDimensions);
  hnswlib::HierarchicalNSW<float> graph(&space, count);
  hnswlib::BruteforceSearch<float> exact(&space, count);
  for (size_t i = 0; i < count; ++i) {
    graph.addPoint(vectors[i].data(), i);
    exact.addPoint(vectors[i].data(), i);
  }
  std::vector<Labels> truth(kQueries);
  for (size_t i = 0; i < kQueries; ++i) truth[i] = Nearest(exact, vectors[count + i]);
  writer.join();
  std::cout << "ready" << std::endl;

  size_t ef = 0;
  for (double seconds = 0; std::cin >> ef >> seconds; std::cout << std::endl) {
    graph.setEf(ef);
    Measure(truth, seconds, [&](size_t i) { return Nearest(server, vectors[count + i], ef); });
    Measure(truth, seconds, [&](size_t i) { return Nearest(graph, vectors[count + i]); });
  }
}

}  // namespace
}  // namespace kindred

int main(int argc, char** argv) {
  CHECK(argc == 4);
  redisContext* const server = redisConnect("127.0.0.1", std::stoi(argv[1]));
  kindred::Run(server, std::stoul(argv[2]), std::stoul(argv[3]));
  redisFree(server);
}
