// This release reads what older ones send, and sends the same bytes. recorded/N.txt was written by
// the release that has version N of the peer protocol, and is never edited. Each line is a frame in
// hex and how that release described its message; the first four are the sayings of a handshake.
//
// A release records its own version with KINDRED_RECORD=1.
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/hash.h"
#include "base/hex.h"
#include "fmt/format.h"
#include "message/frame.h"
#include "message/handshake.h"
#include "tests/fixtures/message_describe.h"
#include "tests/unit/replication/message/random_message.h"

namespace kindred {
namespace {

constexpr size_t kRecordedSayings = 4;
constexpr size_t kRecordedOfEachType = 4;

struct Recording {
  uint8_t version;
  size_t types;  // of messages
};
constexpr Recording kRecordings[] = {{31, 104}};
static_assert(kRecordings[0].version == kOldestMessageVersion);

struct RecordedLine {
  std::string bytes;
  std::string described;
};

std::filesystem::path RecordingOf(int version) {
  return std::filesystem::path(__FILE__).parent_path() / fmt::format("recorded/{}.txt", version);
}

std::vector<RecordedLine> ReadRecording(int version) {
  std::vector<RecordedLine> lines;
  std::ifstream file(RecordingOf(version));
  for (std::string line; std::getline(file, line);) {
    const size_t space = line.find(' ');
    lines.push_back({absl::HexStringToBytes(line.substr(0, space)), line.substr(space + 1)});
  }
  return lines;
}

std::string FrameWith(const Message& message) {
  std::string bytes;
  FrameWriter writer;
  writer.Begin(&bytes);
  writer.Add(message);
  writer.Finish();
  return bytes;
}

HandshakeSettings RecordedNode(char id) {
  HandshakeSettings settings;
  settings.cluster_id = std::string(32, 'c');
  settings.self.id = std::string(40, id);
  settings.self.host = "127.0.0.1";
  settings.self.peer_port = 7201;
  settings.actor = 0xA;
  settings.secret = "secret";
  settings.hmac = [](std::string_view key, std::string_view text) {
    return fmt::format("{:032x}", Hash64(text, Hash64(key)));
  };
  return settings;
}

// Hello, welcome, proof and confirm.
std::vector<std::string> SayingsOf(HandshakeSettings dials, HandshakeSettings accepts) {
  DialerHandshake dialer(std::move(dials), {}, std::string(kNonceBytes, 'd'));
  AccepterHandshake accepter(std::move(accepts), std::string(kNonceBytes, 'a'));
  std::vector<std::string> said(kRecordedSayings);
  dialer.Start(&said[0]);
  accepter.OnBytes(said[0], &said[1]);
  dialer.OnBytes(said[1], &said[2]);
  accepter.OnBytes(said[2], &said[3]);
  return said;
}

void RecordThisVersion() {
  std::ofstream file(RecordingOf(kMessageVersion));
  for (const std::string& said : SayingsOf(RecordedNode('1'), RecordedNode('2'))) {
    file << HexEncode(said) << " handshake\n";
  }
  std::vector<size_t> recorded(kMessageTypes);
  rc::check([&] {
    for (size_t type = 0; type < kMessageTypes; ++type) {
      const Message message = DrawMessage(type);
      // The first draws are mostly zeros, which would hide fields that have changed places.
      if (*rc::gen::withSize([](int size) { return rc::gen::just(size); }) < 12) continue;
      if (recorded[type]++ >= kRecordedOfEachType) continue;
      file << HexEncode(FrameWith(message)) << ' ' << Describe(message) << '\n';
    }
  });
}

void ExpectSameMessages(const Recording& recording) {
  const std::vector<RecordedLine> lines = ReadRecording(recording.version);
  std::set<size_t> types;
  for (size_t i = kRecordedSayings; i < lines.size(); ++i) {
    // That release could read these, but never sent them.
    if (lines[i].described.starts_with("Writes") || lines[i].described.starts_with("Acks"))
      continue;
    FrameReader reader;
    reader.Feed(lines[i].bytes);
    Message message;
    ASSERT_EQ(reader.Next(&message), FrameReader::Result::kMessage) << lines[i].described;
    EXPECT_EQ(Describe(message), lines[i].described);
    EXPECT_EQ(HexEncode(FrameWith(message)), HexEncode(lines[i].bytes)) << lines[i].described;
    types.insert(message.type());
  }
  EXPECT_EQ(types.size(), recording.types);
}

void ExpectSameHandshake(uint8_t version) {
  const std::vector<RecordedLine> lines = ReadRecording(version);
  ASSERT_GE(lines.size(), kRecordedSayings);
  // But for the version in its nonce this release says the same, proofs included.
  HandshakeSettings dials = RecordedNode('1'), accepts = RecordedNode('2');
  dials.message_version = accepts.message_version = version;
  const std::vector<std::string> said = SayingsOf(dials, accepts);
  for (size_t i = 0; i < kRecordedSayings; ++i) {
    EXPECT_EQ(HexEncode(said[i]), HexEncode(lines[i].bytes)) << i;
  }
  AccepterHandshake accepter(RecordedNode('2'), std::string(kNonceBytes, 'a'));
  std::string welcome;
  EXPECT_EQ(accepter.OnBytes(lines[0].bytes, &welcome), HandshakeState::kOpening);
  EXPECT_EQ(accepter.peer_version(), version);
}

TEST(RecordedFrames, EveryReleasedMessageMeansTheSameAndHasTheSameBytes) {
  if (std::getenv("KINDRED_RECORD") != nullptr) RecordThisVersion();
  for (const Recording& recording : kRecordings) ExpectSameMessages(recording);
}

// Of these releases only the hello is kept.
TEST(RecordedFrames, OlderReleasesAreToldHowToUpgrade) {
  for (const int version : {22, 27, 29, 30}) {
    AccepterHandshake accepter(RecordedNode('2'), std::string(kNonceBytes, 'a'));
    std::string said;
    EXPECT_EQ(accepter.OnBytes(ReadRecording(version).at(0).bytes, &said),
              HandshakeState::kRefused);
    EXPECT_TRUE(said.ends_with(fmt::format("not with {}: {}", version, kHowToUpgrade))) << said;
  }
}

TEST(RecordedFrames, EveryReleasedHandshakeIsUnderstood) {
  for (const Recording& recording : kRecordings) ExpectSameHandshake(recording.version);
}

}  // namespace
}  // namespace kindred
