#include "store/workload/key_survey.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "support/fake_clock.h"

namespace torc {
namespace {

class SurveyFixture {
 public:
  SurveyFixture() {
    options_.partition_count = 16;
    ops_.length = [](const Entry&) { return size_t{0}; };
    types_.fill(&ops_);
    keyspace_.emplace(&options_, &types_, &feed_);
    survey_.emplace(&*keyspace_, nullptr);
    AdvanceMs(0);
  }

  void AdvanceMs(int64_t ms) {
    clock_.AdvanceMs(ms);
    keyspace_->SetNow(UnixMs(clock_.WallMs()), ClockKindOf(EvictionPolicy::kAllkeysLru));
  }
  void AddKeys(int count) {
    for (const int end = key_count_ + count; key_count_ < end; ++key_count_) {
      const std::string text = "key:" + std::to_string(key_count_);
      const KeyRef key = keyspace_->Ref(text);
      keyspace_->Put(DbIndex(), key, keyspace_->Peek(DbIndex(), key), {});
    }
  }
  double SurveyedKeyCount() {
    double count = 0;
    for (const PrefixRow& row : survey_->Ask(kKeysMax).rows) count += row.figures.keys;
    return count;
  }
  bool Work() { return survey_->Work(kSliceKeys); }
  void FinishWork() {
    while (Work()) {
    }
  }

 private:
  static constexpr size_t kKeysMax = 100'000;
  static constexpr size_t kSliceKeys = 100;

  KeyspaceOptions options_;
  TypeOps ops_{};
  TypeTable types_{};
  EffectFeed feed_;
  std::optional<Keyspace> keyspace_;
  std::optional<KeySurvey> survey_;
  FakeClock clock_;
  int key_count_ = 0;
};

TEST_CASE_FIXTURE(SurveyFixture, "a survey that overlooked arriving keys is soon renewed") {
  AddKeys(2000);
  REQUIRE(SurveyedKeyCount() == 2000);
  AdvanceMs(30'000);
  for (int i = 0; i < 10; ++i) REQUIRE(Work());
  AddKeys(2000);
  FinishWork();
  AdvanceMs(2000);
  FinishWork();
  CHECK(SurveyedKeyCount() == 4000);
  // That of keys at rest lasts longer.
  AdvanceMs(10'000);
  CHECK_FALSE(Work());
}

}  // namespace
}  // namespace torc
