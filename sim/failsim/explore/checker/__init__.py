"""The model checker: it runs the simulator with symbolic times, and so covers every timing of a scenario.

Start with `search`, then read `path`, `symbolic_clock` and `strategy`. The modules share these terms:

Run:        one execution, with a concrete value for every duration and choice. Those values are its *schedule*.
Fork:       a point at which runs differ, such as which of two timers fires first. Each alternative is a *branch*.
Path:       the runs that take the same branch at every fork. A finished path is a *leaf*. In this package, a *script*
            of integers is the list of branches that leads to a path.
Zone:       a set of times, given by bounds on their differences. A *region* is a zone plus the discrete choices.
Instant:    a time as (zone variable, offset). Variable 0 is time zero.
Pending:    an effect that has not completed yet, such as a wait or a disk transfer.
Tie:        several operations that are ready at the same instant. Their order is a choice.
Tick:       one firing of a periodic timer. The times at which it can fire are its *grid*.
Deviation:  a choice that differs from the default run; also called a *departure*.
Witness:    the example schedule of an outcome (not the quorum witness).
Aspect:     one reported part of an outcome, such as the fate of one write.
Reduction:  a rule that skips runs without losing an outcome (`search.Reduction`).
"""
