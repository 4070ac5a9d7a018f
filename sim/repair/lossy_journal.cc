// SPDX-License-Identifier: Apache-2.0
#include "sim/repair/lossy_journal.h"

#include "journal/refusals.h"
#include "sluice/status.h"

namespace sluice::sim {

constexpr Duration kAppendDelayMax = absl::Milliseconds(30);

bool LossyJournal::Contains(const journal::LinkName& link) const {
  if (link.offset < 0) return true;
  return link.offset < end() &&
         journal::DecodeRecord(records[static_cast<std::size_t>(link.offset)])->header.id ==
             link.id;
}

LossyJournal::Connection::Connection(LossyJournal& journal, Process& process,
                                     journal::JournalListener& listener)
    : journal_(journal),
      process_(process),
      listener_(listener),
      bounds_{journal.first, journal.end()} {
  IgnoreError(CheckAndMoveTail(), "it has seen no record yet");
}

Status LossyJournal::Connection::CheckAndMoveTail() {
  if (!journal_.Contains(tail_)) return journal::refusal::TailLost(tail_.offset);
  if (journal_.end() > 0)
    tail_ = {journal::DecodeRecord(journal_.records.back())->header.id, journal_.end() - 1};
  return {};
}

StatusOr<journal::Offset> LossyJournal::Connection::Store(const std::string& record) {
  SLUICE_RETURN_IF_ERROR(CheckAndMoveTail());
  journal_.records.push_back(record);
  if (!journal_.is_replicating || journal_.random.OneIn(20)) return Unavailable("no confirmation");
  journal_.confirmed_end = journal_.end();
  SLUICE_RETURN_IF_ERROR(CheckAndMoveTail());
  return tail_.offset;
}

void LossyJournal::Connection::Append(std::uint64_t tag, std::string_view header,
                                      std::string_view body) {
  process_.At(journal_.loop.now() + journal_.random.UpTo(kAppendDelayMax),
              [this, tag, record = std::string(header).append(body)] {
                listener_.OnAppended(tag, Store(record));
              });
}

void LossyJournal::Connection::Read() {
  if (!next_) return;
  Status status = CheckAndMoveTail();
  if (*next_ < journal_.first) status.Update(OutOfRange("the record has expired"));
  if (!status.ok()) {
    next_.reset();
    return listener_.OnReadFailed(status);
  }
  while (next_ && *next_ >= journal_.first && *next_ < journal_.end()) {
    const journal::Offset offset = (*next_)++;
    listener_.OnRecord(offset, journal_.records[static_cast<std::size_t>(offset)]);
  }
}

}  // namespace sluice::sim
