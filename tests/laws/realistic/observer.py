"""The state of any cluster, as its history shows it. Nothing here reads the model, whose own flags could be wrong."""

from failsim.history import events


class Observer:
    """The state after the events that `read` has received."""

    def __init__(self, begin):
        self.nodes = dict.fromkeys(begin.nodes, "Up")
        self.owners = {name: group.owner for name, group in begin.groups.items()}
        self.groups = {name: resource.group for name, resource in begin.resources.items()}
        self.states = {name: str(resource.state) for name, resource in begin.resources.items()}
        self.hosts = {name: resource.node for name, resource in begin.resources.items()}
        self.alternatives = {name: resource.alternatives for name, resource in begin.resources.items()}
        self.issued = {}

    def read(self, event):
        match event:
            case events.NodeState():
                self.nodes[event.node] = str(event.state)
            case events.GroupOwner():
                self.owners[event.group] = event.owner
                if event.live:  # its resources move without a change of state
                    self.hosts |= dict.fromkeys(self.list_resources(event.group), event.owner)
            case events.ResourceState():
                self.states[event.resource], self.hosts[event.resource] = str(event.state), event.node
            case events.ResourceCreated():
                self.groups[event.resource], self.states[event.resource] = event.group, "Offline"
            case events.ResourceMoved():
                self.groups[event.resource] = event.group
            case events.ResourceDeleted():
                del self.groups[event.resource]
            case events.AlternativesChanged():
                self.alternatives[event.resource] = event.alternatives
            case events.Command():
                self.issued[event.id] = event

    def list_resources(self, role):
        return [name for name, group in self.groups.items() if group == role]

    def is_online(self, role):
        """Of the resources in an OR dependency, one is enough, and its dependent stands for them."""
        names = self.list_resources(role)
        spare = {each for name in names for options in self.alternatives.get(name, ()) for each in options}
        return all(self.states[name] == "Online" for name in names if name not in spare)

    def is_stopped(self, *resources):
        return all(self.states[name] in ("Offline", "Failed") for name in resources)

    def list_roles_online_on(self, node):
        online = (name for name in self.groups if self.states[name] == "Online" and self.hosts[name] == node)
        return sorted({self.groups[name] for name in online})


def replay(history):
    """Yield each event, and the state after it."""
    seen = Observer(history[0])
    for event in history:
        seen.read(event)
        yield event, seen
