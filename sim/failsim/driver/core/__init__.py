"""The state of a run and its event loop. Start with `world.World`.

These terms are used throughout the driver:

operation   A task of the cluster or of a step, such as bringing a resource online. It is a generator without I/O.
effect      A request that an operation yields, such as "save this image". A *handler* performs it.
answer      The result of an effect, which is sent back into the generator.
pending     An effect that takes time or waits for a condition. Its operation is *suspended* until the effect is due
            and *completes*. A *parked* effect has no time limit, and waits to be *woken*.
instant     One point in simulated time. Several effects can be due at the same instant.
event       A record of something that has happened. Its `because` lists the ids of the events that caused it.
history     The events of a run, in order. The judge derives the verdict from it.
ledger      Follows the events, and tracks where each registry write is stored (`failsim.history.ledger`).
plan        The cluster's configuration: its nodes, roles, resources and settings.
image       The saved contents of a checkpointed registry key.
choice      A point at which a run can continue in several ways, such as the duration of a save.
search      The exploration of all choices, which copies the world at each one (`failsim.explore.checker`). It skips a
            state whose *fingerprint* it has already seen.
"""
