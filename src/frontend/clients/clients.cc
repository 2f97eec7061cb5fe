#include "clients/clients.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "command/handler_tools.h"
#include "fmt/format.h"

namespace kindred {
namespace {

template <typename T>
T Load(const std::atomic<T>& number) {
  return number.load(std::memory_order_relaxed);
}

// Its loop closes it soon. For other clients' commands it is gone already.
bool IsKilled(const Client& client) { return Load(client.kill); }

uint64_t OutputBytes(const Client& client) {
  return Load(client.output_bytes) + Load(client.unsent_bytes) + Load(client.message_bytes);
}

uint64_t InputBytes(const Client& client) {
  return Load(client.buffered_bytes) + Load(client.buffer_free_bytes);
}

uint64_t MemoryBytes(const Client& client) {
  return sizeof(Client) + InputBytes(client) + Load(client.transaction_bytes) + OutputBytes(client);
}

// Arguments are views into the input, so they have no memory of their own (argv-mem); replies are
// kept in one string (obl, rbs), those that wait behind others in a list (oll).
std::string ClientLine(const Client& client, const ClientWords& words, uint64_t now_ms) {
  auto seconds_since = [now_ms](uint64_t ms) { return now_ms > ms ? (now_ms - ms) / 1000 : 0; };
  const CommandRow* command = Load(client.command);
  const uint64_t unsent = Load(client.unsent_bytes);
  return fmt::format(
      "id={} addr={} laddr={} fd={} name={} age={} idle={} flags={} db={} sub={} psub={} "
      "ssub={} multi={} qbuf={} qbuf-free={} argv-mem=0 multi-mem={} rbs={} rbp={} obl={} oll={} "
      "omem={} "
      "tot-mem={} events={} cmd={} user={} redir={} resp={} lib-name={} lib-ver={}\n",
      client.id, client.address, client.local_address, client.fd, words.name,
      seconds_since(client.connected_ms), seconds_since(Load(client.active_ms)), FlagsOf(client),
      Load(client.db), client.subscribed_to(ChannelKind::kChannel),
      client.subscribed_to(ChannelKind::kPattern), client.subscribed_to(ChannelKind::kShard),
      Load(client.queued), Load(client.buffered_bytes), Load(client.buffer_free_bytes),
      Load(client.queued_bytes), Load(client.output_bytes), Load(client.output_bytes),
      Load(client.output_bytes), Load(client.replies_waiting), OutputBytes(client),
      MemoryBytes(client), unsent > 0 ? "rw" : "r", command == nullptr ? "NULL" : command->name,
      words.user, Load(client.redirect), Load(client.protocol), words.library_name,
      words.library_version);
}

}  // namespace

ClientFilter ClientFilter::OfType(std::optional<ClientType> type) {
  if (!type.has_value()) return {};
  return {{[type](const Client& client, const ClientWords&) { return client.type() == type; }}};
}

std::string FlagsOf(const Client& client) {
  std::string flags;
  if (Load(client.monitor)) flags += 'O';
  if (client.is_subscriber()) flags += 'P';
  if (Load(client.queued) >= 0) flags += 'x';
  if (Load(client.blocked)) flags += 'b';
  if (IsKilled(client)) flags += 'A';
  if (const char tracking = Load(client.tracking); tracking != 0) {
    flags += 't';
    if (tracking != 't') flags += tracking;
  }
  if (client.address.starts_with('/')) flags += 'U';
  if (Load(client.no_evict)) flags += 'e';
  if (Load(client.no_touch)) flags += 'T';
  return flags.empty() ? "N" : flags;
}

bool ClientFilter::Fits(const Client& client, const ClientWords& words) const {
  return std::ranges::all_of(tests, [&](const Test& test) { return test(client, words); });
}

std::optional<ClientType> ParseClientType(std::string_view word) {
  if (SameWord(word, "normal")) return ClientType::kNormal;
  if (SameWord(word, "master") || SameWord(word, "primary")) return ClientType::kMaster;
  if (SameWord(word, "replica") || SameWord(word, "slave")) return ClientType::kReplica;
  if (SameWord(word, "pubsub")) return ClientType::kPubsub;
  return std::nullopt;
}

bool Clients::Enter(size_t max) {
  size_t entered = entered_.load(std::memory_order_relaxed);
  do {
    if (entered >= max) return false;
  } while (!entered_.compare_exchange_weak(entered, entered + 1, std::memory_order_relaxed));
  return true;
}

void Clients::Leave() { entered_.fetch_sub(1, std::memory_order_relaxed); }

void Clients::Add(Client* client) {
  std::lock_guard lock(mutex_);
  client->id = ++last_id_;
  clients_.emplace(client->id, client);
  size_.store(clients_.size(), std::memory_order_relaxed);
}

void Clients::Remove(Client* client) {
  std::lock_guard lock(mutex_);
  clients_.erase(client->id);
  memory_bytes_.fetch_sub(client->counted_bytes_.exchange(0), std::memory_order_relaxed);
  size_.store(clients_.size(), std::memory_order_relaxed);
}

void Clients::With(uint64_t id, const std::function<void(Client&)>& act) {
  std::lock_guard lock(mutex_);
  const auto found = clients_.find(id);
  if (found != clients_.end() && !IsKilled(*found->second)) act(*found->second);
}

bool Clients::Has(uint64_t id) const {
  std::lock_guard lock(mutex_);
  return clients_.contains(id);
}

bool Clients::HasAddress(std::string_view address) const {
  std::lock_guard lock(mutex_);
  return std::ranges::any_of(clients_,
                             [&](const auto& each) { return each.second->address == address; });
}

ClientWords Clients::WordsOf(const Client& client) const {
  std::lock_guard lock(mutex_);
  return client.words_;
}

void Clients::ChangeWords(Client& client, const std::function<void(ClientWords&)>& change) {
  std::lock_guard lock(mutex_);
  change(client.words_);
}

std::string Clients::Line(const Client& client, uint64_t now_ms) const {
  std::lock_guard lock(mutex_);
  return ClientLine(client, client.words_, now_ms);
}

std::string Clients::All(std::optional<ClientType> type, uint64_t now_ms) const {
  return Fitting(ClientFilter::OfType(type), now_ms);
}

std::string Clients::Fitting(const ClientFilter& filter, uint64_t now_ms) const {
  std::lock_guard lock(mutex_);
  std::string lines;
  for (const auto& [id, client] : clients_) {
    if (!IsKilled(*client) && filter.Fits(*client, client->words_))
      lines += ClientLine(*client, client->words_, now_ms);
  }
  return lines;
}

std::string Clients::Named(ClientFilter filter, uint64_t now_ms) const {
  filter.tests.emplace_back(
      [](const Client&, const ClientWords& words) { return !words.name.empty(); });
  return Fitting(filter, now_ms);
}

std::string Clients::Those(const std::vector<uint64_t>& ids, uint64_t now_ms) const {
  std::lock_guard lock(mutex_);
  std::string lines;
  for (uint64_t id : ids) {
    auto found = clients_.find(id);
    if (found == clients_.end() || IsKilled(*found->second)) continue;
    lines += ClientLine(*found->second, found->second->words_, now_ms);
  }
  return lines;
}

Clients::Killed Clients::Kill(const ClientFilter& filter, uint64_t self) {
  Killed killed;
  std::lock_guard lock(mutex_);
  for (const auto& [id, client] : clients_) {
    if (client->is_internal || IsKilled(*client) || !filter.Fits(*client, client->words_)) continue;
    if (id == self) {
      killed.self = true;
      continue;
    }
    ++killed.others;
    client->kill.store(true, std::memory_order_relaxed);
    if (client->wake) client->wake();
  }
  return killed;
}

void Clients::set_memory_bytes_max(uint64_t bytes) {
  memory_bytes_max_.store(bytes, std::memory_order_relaxed);
  if (HoldTooMuch()) Evict();
}

// Larger clients are evicted to make room, but hold their memory until the turn's end. If that has
// piled up to twice the limit, a client gets no more than an equal share.
size_t Clients::RoomForReply() const {
  const uint64_t max = Load(memory_bytes_max_);
  if (max == 0) return SIZE_MAX;
  return Load(memory_bytes_) / 2 < max ? max : max / std::max<size_t>(size(), 1);
}

void Clients::NoteMemory(Client& client) {
  const uint64_t before = Load(client.counted_bytes_);
  const uint64_t now = Load(client.no_evict) ? 0 : MemoryBytes(client);
  if (std::max(before, now) - std::min(before, now) < kRecountBytes) return;
  client.counted_bytes_.store(now, std::memory_order_relaxed);
  memory_bytes_.fetch_add(now - before, std::memory_order_relaxed);  // modulo 2^64
  if (now > before && HoldTooMuch()) Evict();
}

void Clients::NoteGrowth(uint64_t bytes, uint64_t now_ms) {
  const uint64_t now = now_ms * kGrowthBytesPerMs;
  const uint64_t begin = MayGrow(now_ms) ? now : Load(grown_until_);
  // Where two loops do this at once, one of them counts.
  grown_until_.store(std::min(begin + bytes, now + kGrowthBytesMax), std::memory_order_relaxed);
}

bool Clients::HoldTooMuch() const {
  const uint64_t max = Load(memory_bytes_max_);
  return max > 0 && Load(memory_bytes_) > max;
}

// Looks at all clients, which is seldom: whoever is told to go is gone soon.
void Clients::Evict() {
  std::lock_guard lock(mutex_);
  std::vector<std::pair<uint64_t, Client*>> stay;
  uint64_t bytes = 0;
  for (const auto& [id, client] : clients_) {
    if (IsKilled(*client)) continue;
    stay.emplace_back(Load(client->counted_bytes_), client);
    bytes += stay.back().first;
  }
  std::ranges::sort(stay, std::greater());
  for (const auto& [held, client] : stay) {
    if (bytes <= Load(memory_bytes_max_)) return;
    bytes -= held;
    client->evicted.store(true, std::memory_order_relaxed);
    client->kill.store(true, std::memory_order_relaxed);
    if (client->wake) client->wake();
  }
}

Clients::Figures Clients::figures() const {
  Figures figures;
  std::lock_guard lock(mutex_);
  for (const auto& [id, client] : clients_) {
    figures.input_bytes_max = std::max(figures.input_bytes_max, InputBytes(*client));
    figures.output_bytes_max = std::max(figures.output_bytes_max, OutputBytes(*client));
    figures.memory_bytes += MemoryBytes(*client);
    figures.subscribers += client->is_subscriber() ? 1 : 0;
    figures.watching += Load(client->is_watching) ? 1 : 0;
    figures.blocked += Load(client->blocked) ? 1 : 0;
  }
  return figures;
}

}  // namespace kindred
