"""Loads `cluster: sites:`, and the sides of a partition, which can be sites. Raises ScenarioError."""

from failsim.cluster.network import WITNESS
from failsim.commands.arguments import find_name
from failsim.history.names import NodeNames
from failsim.scenario.loading.source import Source, alike, as_item_list, describe_duplicate, get_mapping_items
from failsim.scenario.schema import MAX_NODES
from failsim.syntax.yaml_document import YamlNode, merge_nodes, quoted, to_yaml_node

Sites = dict[str, tuple[str, ...]]
"""The nodes of each site. One site may also contain `WITNESS`."""


def with_site_nodes(source: Source, cluster: YamlNode) -> YamlNode:
    """Return the `cluster:` section with `nodes:`, which defaults to the nodes of its sites."""
    if "nodes" in cluster.value:
        return cluster
    members = (member for _, site in get_mapping_items(cluster.get("sites")) for member in site.value)
    nodes = [member for member in members if not alike(member.value, "witness")]
    if not nodes:
        raise source.fail(cluster, "missing required key 'nodes'; add it to 'cluster'")
    if len(nodes) > MAX_NODES:
        problem = f"'sites' lists {len(nodes)} nodes; failsim simulates at most {MAX_NODES}"
        raise source.fail(cluster.keys["sites"], problem)

    return merge_nodes(to_yaml_node({"nodes": nodes}, cluster.keys["sites"]), cluster)


def load_sites(source: Source, cluster: YamlNode, nodes: NodeNames) -> Sites:
    sites: Sites = {}
    for name, site in get_mapping_items(cluster.get("sites")):
        if find_name(name, (*sites, *nodes)) is not None:
            raise source.fail(cluster.value["sites"].keys[name], describe_duplicate("site or node name", name))
        sites[name] = ()
        for entry in site.value:
            is_witness = alike(entry.value, "witness") and not find_name(entry.value, nodes)
            member = WITNESS if is_witness else source.known(entry, nodes, "node")
            if any(member in members for members in sites.values()):
                raise source.fail(entry, f"{quoted(entry.value)} appears twice in 'sites'; list it once")
            sites[name] += (member,)
    return sites


def check_preferred_sites(source: Source, cluster: YamlNode, sites: Sites) -> None:
    """Check that each PreferredSite, of the cluster or of a group, is empty or names a site."""
    groups = (group for _, group in get_mapping_items(cluster.get("groups")) if group.value is not None)
    for owner in (cluster, *groups):
        stated = dict(get_mapping_items(owner.get("properties"))).get("PreferredSite")
        if stated is None or not stated.value:
            continue
        for site in as_item_list(stated):
            if not sites:
                raise source.fail(site, "the cluster has no sites; add 'sites: {East: [NODE1]}' to 'cluster'")
            source.known(site, tuple(sites), "site")


def load_sides(source: Source, nodes: NodeNames, sites: Sites, item: YamlNode) -> tuple[tuple[str, ...], ...]:
    """Load the sides of a partition. There must be at least two, and they must be disjoint."""
    if len(item.value) < 2:
        raise source.fail(item, "a partition needs at least two sides; write them as [[NODE1], [NODE2]]")

    sides: list[list[str]] = []
    for side in item.value:
        if not side.value:
            raise source.fail(side, "this side of the partition is empty; list at least one node or site")
        sides.append([])
        for entry in as_item_list(side):
            name = source.known(entry, (*nodes, *sites), "node or site" if sites else "node")
            for member in sites.get(name, (name,)):
                if any(member in members for members in sides):
                    raise source.fail(entry, f"node {quoted(member)} appears twice in the partition; list it once")
                sides[-1].append(member)

    # A side that lists all nodes of the witness's site is that site, so it has the witness too.
    neighbors = {member for site in sites.values() if WITNESS in site for member in site} - {WITNESS}
    for members in sides:
        if neighbors and neighbors <= set(members) and WITNESS not in members:
            members.append(WITNESS)
    return tuple(map(tuple, sides))
