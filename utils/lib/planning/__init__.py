"""How much a cluster holds and does."""
