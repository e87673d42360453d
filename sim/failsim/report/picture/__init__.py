"""The picture of a cluster, which every page and the playground draw in the same way.

    tell(verdict)            the main events of a run, each with a sentence and the picture after it
    find_opening(verdict)    the moment that explains the result: the first loss or outage
    picture_at(verdict, i)   the picture after the event at position `i` of the history

`model` defines a picture, which is plain data. `report/page/assets/cluster.js` draws its JSON form
(`msgspec.to_builtins`) with `new ClusterPicture(element).draw(picture)`, and needs `symbols.js`, `theme.css` and
`cluster.css`.
"""

from failsim.report.picture.follower import picture_at
from failsim.report.picture.opening import find_opening
from failsim.report.picture.story import tell

__all__ = ["find_opening", "picture_at", "tell"]
