#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/text.h"
#include "support/engine_harness.h"

namespace torc {
namespace {

void AddSicily(EngineHarness& engine) {
  CHECK(engine.Run("GEOADD g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania") == "2");
}

TEST_CASE("places are added, found, measured and named") {
  EngineHarness engine;
  AddSicily(engine);
  CHECK(engine.Run("ZSCORE g Palermo") == "\"3479099956230698\"");
  CHECK(engine.Run("GEODIST g Palermo Catania") == "\"166274.1516\"");
  CHECK(engine.Run("GEODIST g Palermo Catania km") == "\"166.2742\"");
  CHECK(engine.Run("GEODIST g Palermo nowhere") == "(nil)");
  CHECK(engine.Run("GEODIST g Palermo Catania yd") ==
        "(error) ERR unsupported unit provided. please use M, KM, FT, MI");
  CHECK(engine.Run("GEOHASH g Palermo x") == R"(["sqc8b49rny0", (nil)])");
  CHECK(engine.Run("GEOPOS g Palermo x") ==
        R"([["13.36138933897018433", "38.11555639549629859"], (nil)])");
  CHECK(engine.Run("GEOADD g 200 0 a") ==
        "(error) ERR invalid longitude,latitude pair 200.000000,0.000000");
  CHECK(engine.Run("GEOADD g NX XX 1 1 a") == "(error) ERR syntax error");
  CHECK(engine.Run("GEOADD g CH XX 13.4 38.1 Palermo") == "1");
}

TEST_CASE("members within a circle or a box are found and stored") {
  EngineHarness engine;
  AddSicily(engine);
  engine.Run("GEOADD g 12.758489 38.788135 edge1 17.241510 38.788135 edge2");
  CHECK(engine.Run("GEOSEARCH g FROMLONLAT 15 37 BYRADIUS 200 km ASC") ==
        R"(["Catania", "Palermo"])");
  CHECK(engine.Run("GEOSEARCH g FROMLONLAT 15 37 BYBOX 400 400 km ASC WITHDIST COUNT 3") ==
        R"([["Catania", "56.4413"], ["Palermo", "190.4424"], ["edge2", "279.7403"]])");
  CHECK(engine.Run("GEOSEARCH g FROMMEMBER Palermo BYRADIUS 1 m WITHHASH") ==
        R"([["Palermo", 3479099956230698]])");
  CHECK(engine.Run("GEORADIUS g 15 37 200 km DESC") == R"(["Palermo", "Catania"])");
  CHECK(engine.Run("GEORADIUSBYMEMBER_RO g Catania 1 km") == R"(["Catania"])");
  CHECK(engine.Run("GEOSEARCHSTORE out g FROMLONLAT 15 37 BYRADIUS 200 km STOREDIST") == "2");
  CHECK(engine.Run("ZRANGE out 0 -1") == R"(["Catania", "Palermo"])");
  CHECK(engine.Run("GEORADIUS g 15 37 1 m STORE out") == "0");
  CHECK(engine.Run("EXISTS out") == "0");
}

TEST_CASE("wrong questions are answered in Redis's words") {
  EngineHarness engine;
  AddSicily(engine);
  CHECK(engine.Run("GEOSEARCH g BYRADIUS 1 m ASC ASC ASC") ==
        "(error) ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for GEOSEARCH");
  CHECK(engine.Run("GEOSEARCH g FROMLONLAT 1 1 ASC ASC ASC") ==
        "(error) ERR exactly one of BYRADIUS and BYBOX can be specified for GEOSEARCH");
  CHECK(engine.Run("GEOSEARCH g FROMMEMBER x BYRADIUS 1 m") ==
        "(error) ERR could not decode requested zset member");
  CHECK(engine.Run("GEOSEARCH g FROMLONLAT 1 1 BYRADIUS -1 m") ==
        "(error) ERR radius cannot be negative");
  CHECK(engine.Run("GEOSEARCH g FROMLONLAT 1 1 BYRADIUS 1 m ANY") ==
        "(error) ERR the ANY argument requires COUNT argument");
  CHECK(engine.Run("GEORADIUS g 1 1 1 m COUNT 0") == "(error) ERR COUNT must be > 0");
  CHECK(engine.Run("GEORADIUS_RO g 1 1 1 m STORE x") == "(error) ERR syntax error");
  CHECK(engine.Run("GEORADIUS g 1 1 1 m STORE x WITHDIST") ==
        "(error) ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and "
        "WITHCOORD options");
  CHECK(engine.Run("GEOSEARCH none FROMMEMBER x BYRADIUS 1 m") == "[]");
  CHECK(engine.Run("GEORADIUSBYMEMBER none x y z") == "[]");
  engine.Run("SET s v");
  CHECK(engine.Run("GEOPOS s a") ==
        "(error) WRONGTYPE Operation against a key holding the wrong kind of value");
}

TEST_CASE("BYPOLYGON finds what its documentation says") {
  EngineHarness engine;
  AddSicily(engine);
  engine.Run("GEOADD g 12.758489 38.788135 edge1 17.241510 38.788135 edge2");
  const std::string polygon =
      "BYPOLYGON 5 12.41098696654226 38.05033923003755 15.107936245794182 38.00616649901906 "
      "18.148439288534455 38.63804787603499 17.80831874257693 39.50316813110968 12.458468633214036 "
      "38.57719533463012";
  CHECK(engine.Run("GEOSEARCH g " + polygon) == R"(["Palermo", "edge2"])");
  CHECK(engine.Run("GEOSEARCH g " + polygon + " DESC WITHDIST") ==
        R"([["edge2", "180861.7725"], ["Palermo", "166482.0159"]])");
  CHECK(engine.Run("GEOSEARCHSTORE out g " + polygon) == "2");
  const std::string too_few = "(error) ERR GEOSEARCH BYPOLYGON must have at least 3 vertices";
  CHECK(engine.Run("GEOSEARCH g BYPOLYGON 2 1 1 2 2 ASC") == too_few);
  CHECK(engine.Run("GEOSEARCH g BYPOLYGON 3 1 1 2 2 1") == too_few);
  CHECK(engine.Run("GEOSEARCH g FROMLONLAT 1 1 " + polygon) == "(error) ERR syntax error");
  CHECK(engine.Run("GEOSEARCH g BYPOLYGON 3 1 1 2 2 1 200").find("(error) ERR invalid") == 0);
}

TEST_CASE("a polygon is searched as far as it reaches") {
  constexpr uint64_t kSeed = 7;
  CAPTURE(kSeed);
  Rng rng(kSeed);
  EngineHarness engine;
  const auto number = [&rng](double low, double high) {
    return low + (high - low) * static_cast<double>(rng.Below(1 << 20)) / (1 << 20);
  };
  std::vector<std::pair<double, double>> points;
  for (int i = 0; i < 2000; ++i) {
    points.emplace_back(number(-179, 179), number(-84, 84));
    engine.Run("GEOADD g " + std::to_string(points.back().first) + " " +
               std::to_string(points.back().second) + " " + std::to_string(i));
  }
  // Boxes as polygons: it is known who is within.
  for (int round = 0; round < 100; ++round) {
    const double west = number(-179, 170);
    const double east = number(west, 179);
    const double south = number(-84, 80);
    const double north = number(south, 84);
    const auto within = std::count_if(points.begin(), points.end(), [&](const auto& point) {
      return point.first > west && point.first < east && point.second > south &&
             point.second < north;
    });
    const std::string corners =
        Format("%f %f %f %f %f %f %f %f", west, south, east, south, east, north, west, north);
    CAPTURE(corners);
    CHECK(engine.Ask("GEOSEARCH g BYPOLYGON 4 " + corners).elements.size() ==
          static_cast<size_t>(within));
  }
}

}  // namespace
}  // namespace torc
