#pragma once

// Cells: groups of `copies` to 2 * copies - 1 nodes; all owners of a partition are in one cell.
// With owners mixed freely, almost any two failed nodes cost some partition its quorum; with cells
// only two of the same cell do (about 2 % of the pairs of 100 nodes; "copysets", Cidon et al.
// 2013).
//
// The costs, for three copies and cells of three, where u is the number of copies on one node:
//
// Movement. The goal of moving at most 1.1 times the minimum applies only to ring mode. Here
// partitions must change cells, with all their copies. A cell that gains a node takes over u / 3
// partitions: u copies come in, of which the new node can hold only u / 3, so it takes 2u / 3 more
// from its own cell. A join thus moves 1.67 u. A cell of three that loses a node borrows one from a
// cell of four: u copies fill the gap, u move with the u / 3 partitions that the lender must give
// up, and 2u / 3 replace the borrowed node's copies of the partitions that the lender keeps. A
// leave thus moves 2.67 u. Merges and splits cost more.
//
// Load. A cell's capacity is limited by its lightest nodes and its smallest zone. Loads are even as
// long as each cell consists of similar nodes; after changes of weight, or joins in some zones
// only, some cells have capacity that cannot be used, and others carry more than their share.

#include <span>
#include <vector>

#include "cluster/placement/placement_shares.h"

namespace torc::cluster {

// A cell: indexes of nodes, ascending.
using Cell = std::vector<int>;

// Returns cells for `nodes` with the least change from `previous`, from which departed nodes are
// already removed. A new node joins the fullest of the cells that have the fewest nodes of its zone
// and are closest to it in weight. A cell that reaches 2 * copies splits; one that falls below
// `copies` borrows a node, or is merged with the smallest cell. With fewer than 2 * copies nodes
// there is one cell.
std::vector<Cell> FormCells(std::span<const ShareNode> nodes, int copies,
                            std::vector<Cell> previous);

// A cell's capacity relative to other cells, in units of weight: the most partitions that can be
// spread fairly over its nodes and zones without any node holding more than its weight.
double CellWeight(std::span<const ShareNode> nodes, const Cell& cell, int copies);

}  // namespace torc::cluster
