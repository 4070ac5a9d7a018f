// SPDX-License-Identifier: Apache-2.0
#include "config/plan/setting_edits.h"

#include "base/text_digest.h"

namespace sluice::config {
namespace {

/// Stands for "not named" among the digests of a setting that is in doubt.
constexpr std::uint64_t kUnnamedDigest = 0;

}  // namespace

const SettingValue& ValueOf(const SettingValues& values, const std::string& name) {
  static const SettingValue kUnset;
  const auto found = values.find(name);
  return found == values.end() ? kUnset : found->second;
}

EntryRecord RecordOf(const EntrySettings& entry) {
  EntryRecord record;
  for (const std::string& name : entry.named)
    record[name] = {DigestOf(ValueOf(entry.fresh, name).exact)};
  return record;
}

SettingNames EditedSettings(const EntryRecord& before, const EntrySettings& entry,
                            const SettingValues& present, bool is_reload) {
  SettingNames edited = DifferentSettings(entry.fresh, present);
  std::erase_if(edited, [&](const std::string& name) {
    const SettingValue& fresh = ValueOf(entry.fresh, name);
    const SettingValue& now = ValueOf(present, name);
    const auto recorded = before.find(name);
    if (is_reload && entry.reloaded.contains(name)) return false;
    if (entry.named.contains(name))
      return recorded != before.end() && recorded->second == std::set{DigestOf(fresh.exact)};
    const bool is_from_file =
        recorded != before.end() && recorded->second.contains(DigestOf(now.exact));
    return !is_from_file || fresh.keeps_work_for < now.keeps_work_for ||
           entry.left_alone.contains(name);
  });
  return edited;
}

EntryRecord InDoubt(EntryRecord before, const EntryRecord& after) {
  for (auto& [name, digests] : before) {
    if (!after.contains(name)) digests.insert(kUnnamedDigest);
  }
  for (const auto& [name, digests] : after) {
    if (!before.contains(name)) before[name] = {kUnnamedDigest};
    before[name].insert(digests.begin(), digests.end());
  }
  return before;
}

SettingNames DifferentSettings(const SettingValues& a, const SettingValues& b) {
  SettingNames names;
  for (const SettingValues* values : {&a, &b}) {
    for (const auto& [name, value] : *values) {
      if (ValueOf(a, name).exact != ValueOf(b, name).exact) names.insert(name);
    }
  }
  return names;
}

}  // namespace sluice::config
