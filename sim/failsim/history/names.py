"""The types of lists of names, so that a signature says what they name."""

NodeNames = tuple[str, ...]
RoleNames = tuple[str, ...]
ResourceNames = tuple[str, ...]
NetworkNames = tuple[str, ...]
