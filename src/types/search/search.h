#pragma once

// What the indexes share with vector sets: the graph with its kernels, and time in the background.

#include "types/search/text/analyzer.h"
#include "types/search/vectors/graph_backlog.h"
#include "types/search/vectors/hnsw_graph.h"
#include "types/search/vectors/hnsw_upkeep.h"
#include "types/search/vectors/nearest_documents.h"
#include "types/search/vectors/vector_index.h"
#include "types/search/vectors/vector_slots.h"
#include "types/search/vectors/vector_space.h"
