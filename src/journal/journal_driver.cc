// SPDX-License-Identifier: Apache-2.0
//
// Lets a test use a journal in Kafka or PostgreSQL: journal_driver URL
//
// It prints the bounds, and then answers each line of its input with one line: the offset after the
// last record of the command, or the first error.
//   append COUNT BYTES   appends records, all at once
//   post                 appends a record, and leaves its confirmation to a later command
//   from OFFSET          starts reading
//   jump AT TO           once the listener gets the record or the confirmation at the offset AT, it
//                        reads on from TO, or stops reading if TO is -1
//   until OFFSET         waits until the records before the offset are read, without a gap, or
//                        until a jump stops the reader
//   stop                 stops reading

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>

#include "journal/kafka_journal.h"
#include "journal/postgres_journal.h"
#include "postgres/url.h"

namespace sluice::journal {
namespace {

class Driver final : public JournalListener {
 public:
  explicit Driver(PolledJournal& journal) : journal_(journal) {}

  StatusOr<Offset> Run(const std::string& command, std::istream& arguments) {
    if (command == "append") {
      std::size_t count = 0;
      std::size_t bytes = 0;
      arguments >> count >> bytes;
      const std::string body(bytes - 1, 'b');
      for (; count > 0; --count) journal_.Append(open_appends_++, "h", body);
      while (open_appends_ > 0) journal_.Poll(absl::Minutes(1), *this);
    } else if (command == "post") {
      journal_.Append(open_appends_++, "h", "");
    } else if (command == "from") {
      arguments >> read_end_;
      journal_.ReadFrom(read_end_);
    } else if (command == "jump") {
      arguments >> jump_at_ >> jump_to_;
    } else if (command == "until") {
      Offset end = 0;
      arguments >> end;
      while (read_end_ >= 0 && read_end_ < end && error_.ok())
        journal_.Poll(absl::Minutes(1), *this);
    } else {
      SLUICE_CHECK(command == "stop", command);
      journal_.StopReading();
      read_end_ = -1;
    }
    SLUICE_RETURN_IF_ERROR(std::exchange(error_, {}));
    return command == "append" ? appended_end_ : read_end_;
  }

  void OnAppended(std::uint64_t /*tag*/, const StatusOr<Offset>& offset) override {
    --open_appends_;
    error_.Update(offset.status());
    if (!offset.ok()) return;
    appended_end_ = std::max(appended_end_, *offset + 1);
    JumpIfAt(*offset);
  }

  void OnRecord(Offset offset, std::string_view /*record*/) override {
    if (offset != read_end_) error_.Update(Internal("read {} instead of {}", offset, read_end_));
    read_end_ = offset + 1;
    JumpIfAt(offset);
  }

  void OnReadFailed(const Status& status) override { error_.Update(status); }

 private:
  void JumpIfAt(Offset offset) {
    if (offset != jump_at_) return;
    jump_at_ = -1;
    read_end_ = jump_to_;
    if (jump_to_ < 0) return journal_.StopReading();
    journal_.ReadFrom(jump_to_);
  }

  PolledJournal& journal_;
  std::uint64_t open_appends_ = 0;
  Offset appended_end_ = 0;
  Offset read_end_ = -1;
  Offset jump_at_ = -1;
  Offset jump_to_ = -1;
  Status error_;
};

int Drive(const char* url) {
  const auto warn = [](std::string_view text) { std::cerr << text << '\n'; };
  const auto journal = postgres::IsUrl(url)
                           ? OpenPostgresJournal({.url = url, .cluster = "sluice", .warn = warn})
                           : OpenKafkaJournal({.url = url, .warn = warn});
  if (!journal.ok()) {
    std::cout << journal.status() << '\n';
    return 1;
  }
  std::cout << (*journal)->bounds().first << ' ' << (*journal)->bounds().end << '\n';
  Driver driver(**journal);
  for (std::string command; std::cin >> command;) {  // reading flushes the output
    const StatusOr<Offset> end = driver.Run(command, std::cin);
    std::cout << (end.ok() ? std::to_string(*end) : end.status().ToString()) << '\n';
  }
  return 0;
}

}  // namespace
}  // namespace sluice::journal

int main(int argc, char** argv) { return sluice::journal::Drive(argc > 1 ? argv[1] : ""); }
