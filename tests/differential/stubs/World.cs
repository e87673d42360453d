// The state of the stub cluster, and the record of what a script does.
using System;
using System.Collections;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Management.Automation.Runspaces;

namespace Stubs;

public enum NodeState { Up, Down, Paused }

public enum ResourceState { Online = 2, Offline = 3, Failed = 4 }

public class Named
{
    public string Name { get; init; }
    public override string ToString() => Name;
    // The objects of the FailoverClusters module compare equal to their names.
    public override bool Equals(object other) => string.Equals(Name, other?.ToString(), StringComparison.OrdinalIgnoreCase);
    public override int GetHashCode() => Name.ToUpperInvariant().GetHashCode();
}

public class Node : Named
{
    public NodeState State { get; set; }
}

public class Group : Named
{
    public Node OwnerNode { get; set; }
    public ResourceState State => Resources().Any(each => each.State == ResourceState.Failed) ? ResourceState.Failed
        : Resources().All(each => each.State == ResourceState.Online) ? ResourceState.Online : ResourceState.Offline;
    public Resource[] Resources() => World.Resources.Where(each => each.OwnerGroup == this).ToArray();

    public void Move(Node target)
    {
        if (target == OwnerNode) return;
        var online = Resources().Where(each => each.State == ResourceState.Online).ToList();
        online.ForEach(each => each.Enter(ResourceState.Offline));
        OwnerNode = target;
        World.Observe("move", target.Name, Name);
        online.ForEach(each => each.Enter(ResourceState.Online));
    }
}

public class Resource : Named
{
    public Group OwnerGroup { get; init; }
    public Named ResourceType { get; init; }
    public Node OwnerNode => OwnerGroup.OwnerNode;
    public string[] Providers = [];
    public ResourceState State { get; private set; } = ResourceState.Online;

    public void Enter(ResourceState state)
    {
        if (state == ResourceState.Offline && World.Has("stop-times-out")) return;
        if (state != State) World.Record(state.ToString().ToLowerInvariant(), OwnerNode.Name, Name);
        State = state;
    }
}

public static class World
{
    public static InitialSessionState SessionState;
    public static List<Node> Nodes;
    public static List<Group> Groups;
    public static List<Resource> Resources;
    // Trace has the changes of the registry and of resources. Effects has these and everything else, in order.
    public static List<object[]> Trace, Effects;
    // See Condition in ../pwsh.py.
    public static string[] Conditions;
    public static int Sleeps;
    public static List<string> Problems;

    // The node that the current code runs on.
    public static string Here
    {
        get => Environment.GetEnvironmentVariable("COMPUTERNAME");
        set => Environment.SetEnvironmentVariable("COMPUTERNAME", value);
    }

    public static void Reset(string[] nodes)
    {
        Nodes = nodes.Select(name => new Node { Name = name }).ToList();
        (Groups, Resources, Trace, Effects, Problems, Sleeps) = (new(), new(), new(), new(), new(), 0);
        Checkpoints.All = new();
        Calls.Faults = null;
        RegistryKey.Reset();
    }

    public static Node NodeNamed(string name) =>
        Nodes.Find(each => each.Equals(name)) ?? throw new ArgumentException($"There is no node '{name}'.");

    public static void AddGroup(string name, string owner) => Groups.Add(new Group { Name = name, OwnerNode = NodeNamed(owner) });

    public static void AddResource(string name, string group, string type) => Resources.Add(
        new Resource { Name = name, OwnerGroup = Groups.Find(each => each.Equals(group)), ResourceType = new Named { Name = type } });

    public static void Record(params object[] change)
    {
        Trace.Add(change);
        Effects.Add(change);
        Checkpoints.Notice(change);
    }

    public static void Observe(string action, string node, string subject) => Effects.Add([action, node, subject]);

    public static bool Has(string condition) => Conditions.Contains(condition);

    public static Exception Unsupported(string what)
    {
        Problems.Add($"no stub for {what}");
        return new NotSupportedException(what);
    }

    // Runs code on a node, in a runspace of its own that sees only the given variables.
    // Its errors go to the list, if there is one.
    public static PSObject[] Run(string node, string code, object[] arguments, IDictionary variables, List<ErrorRecord> errors = null)
    {
        var caller = Here;
        using var runspace = RunspaceFactory.CreateRunspace(SessionState);
        runspace.Open();
        runspace.SessionStateProxy.InvokeCommand.CommandNotFoundAction = (_, lookup) => Unsupported(lookup.CommandName);
        runspace.SessionStateProxy.InvokeCommand.PostCommandLookupAction = (_, lookup) =>
        {
            if (lookup.Command is not ApplicationInfo) return;
            Unsupported(lookup.CommandName);
            lookup.CommandScriptBlock = ScriptBlock.Create("");
        };
        foreach (DictionaryEntry each in variables) runspace.SessionStateProxy.SetVariable((string)each.Key, each.Value);
        using var shell = PowerShell.Create(runspace).AddScript(code);
        shell.Streams.Information.DataAdding += (_, added) => Observe("message", "", $"{added.ItemAdded}");
        shell.Streams.Warning.DataAdding += (_, added) => Observe("message", "", $"{added.ItemAdded}");
        shell.Streams.Error.DataAdding += (_, added) =>
        {
            if (errors == null) Observe("error", "", $"{added.ItemAdded}");
            else errors.Add((ErrorRecord)added.ItemAdded);
        };
        foreach (var each in arguments ?? []) shell.AddArgument(each);
        Here = NodeNamed(node).Name;
        try { return shell.Invoke().ToArray(); }
        finally { Here = caller; }
    }
}
