"""Model of the Cluster service (MSCS), without a clock: plans, immutable state, and operations that yield effects."""
