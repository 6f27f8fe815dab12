#include "types/vector_set/vector_set.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.h"

namespace torc {
namespace {

class RandomVectorSet {
 public:
  static constexpr uint64_t kNames = 700;

  explicit RandomVectorSet(Quantization quantization)
      : set(std::make_unique<VectorSet>(
            VectorShape{.dimensions = quantization == Quantization::kBinary ? 70U : 8U,
                        .links = 8,
                        .quantization = quantization})) {
    set->set_build_ef(32);
    for (uint64_t i = 0; i < kNames; ++i) set->Put(std::to_string(i), NextVector(), std::nullopt);
  }

  CodedVector NextVector() {
    std::vector<float> values(set->shape().dimensions);
    for (float& value : values) value = static_cast<float>(rng_.Unit() - 0.5);
    return *set->coding().Encode(values, &record_);
  }

  // With too little time for the graph to keep up.
  void Churn(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string name = std::to_string(rng_.Below(kNames));
      const uint64_t choice = rng_.Below(4);
      if (choice == 0) set->Remove(name);
      if (choice == 1) set->SetAttributes(name, "x");
      if (choice > 1) set->Put(name, NextVector(), std::nullopt);
      if (i % 16 == 0) set->Work();
    }
  }

  int Finish() const {
    int slices = 1;
    while (set->Work()) ++slices;
    return slices;
  }

  // The share of the matches that are as near as the exact ones. All must be current elements.
  double Recall(bool needs_attributes = false) {
    constexpr int kQueries = 10;
    constexpr size_t kCount = 10;
    SteadyPace pace;
    int good = 0;
    for (int i = 0; i < kQueries; ++i) {
      VectorSet::Query query{.record = NextVector().record.data(), .count = kCount, .ef = 40};
      if (needs_attributes) query.filter = [](const auto& one) { return one.attributes() == "x"; };
      std::vector<double> distances;
      set->tree().ForEach([&](const VectorSet::Item& item) {
        if (needs_attributes && !query.filter(*item.element)) return;
        distances.push_back(set->coding().space().Distance(query.record, item.element->record()));
      });
      std::ranges::nth_element(distances, distances.begin() + kCount - 1);
      for (const auto [element, distance] : set->Nearest(query, pace)) {
        REQUIRE(set->Find(element->name()) == element);
        good += distance <= distances[kCount - 1] ? 1 : 0;
      }
    }
    return good / double{kQueries * kCount};
  }

  std::unique_ptr<VectorSet> set;

 private:
  Rng rng_{7};
  std::string record_;
};

TEST_CASE("a vector set finds the nearest elements before, while and after they are linked") {
  for (const auto quantization :
       {Quantization::kNone, Quantization::kInt8, Quantization::kBinary}) {
    CAPTURE(static_cast<int>(quantization));
    RandomVectorSet random(quantization);
    CHECK(random.Recall() == 1);
    random.Churn(100);
    CHECK(random.Recall() >= 0.9);
    random.Finish();
    CHECK(random.set->top_level() > 0);
    random.Churn(400);
    CHECK(random.Recall() >= 0.9);
    random.Finish();
    CHECK(random.Recall() >= 0.9);
    CHECK(random.Recall(true) >= 0.9);
  }
}

TEST_CASE("an image takes over the graph and repairs it, and a copy builds its own") {
  RandomVectorSet random(Quantization::kInt8);
  const int build_slices = random.Finish();
  auto image = std::make_unique<VectorSet>(*random.set, VectorSet::CopyKind::kImage);
  auto second = std::make_unique<VectorSet>(*random.set, VectorSet::CopyKind::kImage);
  auto copy = std::make_unique<VectorSet>(*random.set, VectorSet::CopyKind::kIndependent);
  random.Churn(20);
  random.set = std::move(image);
  CHECK(random.set->size() == RandomVectorSet::kNames);
  CHECK(random.Recall() == 1);
  random.Churn(5);
  CHECK(random.Finish() < build_slices / 2);
  CHECK(random.Recall() >= 0.9);
  SteadyPace pace;
  const VectorSet::Query all{.record = random.NextVector().record.data(), .count = UINT64_MAX};
  CHECK(random.set->Nearest(all, pace).size() == random.set->size());

  // The graph has a user, so another image may not touch it.
  for (auto* other : {&second, &copy}) {
    std::swap(random.set, *other);
    CHECK(random.Finish() > build_slices / 2);
    CHECK(random.Recall() >= 0.9);
  }
}

TEST_CASE("searches alone get a graph built that is far behind") {
  VectorSet set({.dimensions = 1, .links = 4});
  set.set_build_ef(4);
  std::string record;
  for (int i = 0; i < 1500; ++i) set.Put(std::to_string(i), *set.coding().Encode({1}, &record), {});
  SteadyPace pace;
  for (int i = 0; i < 100; ++i) set.CatchUp(pace);
  CHECK(set.top_level() > 0);
}

TEST_CASE("the last owner of a graph frees it in slices") {
  RandomVectorSet random(Quantization::kInt8);
  random.Churn(200);
  VectorSet clone(*random.set, VectorSet::CopyKind::kImage);
  random.set.reset();
  int slices = 0;
  while (clone.FreeSome(100)) ++slices;
  CHECK(slices >= 6);
}

TEST_CASE("the projection multiplies by its matrix") {
  const VectorShape shape{
      .dimensions = 5, .input_dimensions = 21, .quantization = Quantization::kNone};
  std::vector<float> inputs;
  for (uint32_t i = 0; i < shape.input_dimensions; ++i)
    inputs.push_back(static_cast<float>(i * i % 11));
  const VectorCoding coding(shape);
  std::string record;
  const std::vector<float> outputs = coding.Decode(*coding.Encode(inputs, &record));
  for (uint32_t row = 0; row < shape.dimensions; ++row) {
    double sum = 0;
    for (uint32_t i = 0; i < inputs.size(); ++i) sum += inputs[i] * ProjectionWeight(shape, row, i);
    CHECK(outputs[row] == doctest::Approx(sum));
  }
}

}  // namespace
}  // namespace torc
