// What ../outcomes.py needs beyond World.cs: checkpoints with content, calls that fail on request, files and a clock.
using System;
using System.Collections.Generic;
using System.Collections.ObjectModel;
using System.Linq;
using System.Management.Automation;
using System.Management.Automation.Provider;
using System.Reflection;
using Microsoft.Win32;

namespace Stubs;

// Keys and values by their full names, parents first. A key has no Name.
public class Snapshot() : SortedDictionary<string, (string Path, string Name, object Value, RegistryValueKind Kind)>(StringComparer.OrdinalIgnoreCase)
{
    public static string Id(string path, string name) => name == null ? path : $"{path}:{name}";
}

public partial class RegistryKey : IDisposable
{
    static RegistryValueKind KindOf(object value) => value switch
    {
        int => RegistryValueKind.DWord,
        byte[] => RegistryValueKind.Binary,
        Array => RegistryValueKind.MultiString,
        _ => RegistryValueKind.String,
    };

    public static string Show(object value) => value is Array items ? string.Join('|', items.Cast<object>()) : $"{value}";

    public static RegistryKey OpenRemoteBaseKey(RegistryHive hive, string node, RegistryView view) => OpenRemoteBaseKey(hive, node);
    public object GetValue(string name, object otherwise) => GetValue(name) ?? otherwise;
    public object GetValue(string name, object otherwise, RegistryValueOptions options) => GetValue(name, otherwise);
    public void DeleteValue(string name, bool mustExist) { if (mustExist || GetValue(name) != null) DeleteValue(name); }
    public void Dispose() { }
    public void Flush() { }

    public Snapshot Save(string path)
    {
        var saved = new Snapshot();
        void Add(Data key)
        {
            saved[key.Path] = (key.Path, null, null, 0);
            foreach (var (name, value, kind) in key.Values.Values) saved[Snapshot.Id(key.Path, name)] = (key.Path, name, value, kind);
            foreach (var child in key.Keys.Values) Add(child);
        }
        if (OpenSubKey(path) is { } top) Add(top.data);
        return saved;
    }

    // Replaces a key, without recording a write.
    public void Restore(string path, Snapshot saved)
    {
        Data Make(string full) => Names(full).Aggregate(data, (key, name) => key.Keys.GetValueOrDefault(name)
            ?? (key.Keys[name] = new Data { Node = key.Node, Path = $"{key.Path}\\{name}".TrimStart('\\') }));
        Make(path).Keys.Clear();
        Make(path).Values.Clear();
        foreach (var (key, name, value, kind) in saved.Values)
            if (Make(key) is var made && name != null) made.Values[name] = (name, value, kind);
    }

    public void Merge(Snapshot saved)
    {
        foreach (var (key, name, value, kind) in saved.Values)
            if (CreateSubKey(key) is var made && name != null) made.SetValue(name, value, kind);
    }
}

public record Checkpoint(Resource Resource, string Name, Snapshot Saved)
{
    public string Type => "Registry";
}

// The cluster saves the owner's key when a checkpoint is added, and each write on the node where the resource is online.
// It restores the key when the resource comes online (KB 174070, KB 912397).
public static class Checkpoints
{
    public static List<Checkpoint> All;
    // Every write is saved, as the author of a script that loses one expects.
    public static bool AsIntended;

    public static Checkpoint Add(Resource resource, string key)
    {
        All.Add(new(resource, key, RegistryKey.Root(resource.OwnerNode.Name).Save(key)));
        return All[^1];
    }

    public static void Restore(Resource resource)
    {
        foreach (var each in All.Where(each => each.Resource == resource)) RegistryKey.Root(resource.OwnerNode.Name).Restore(each.Name, each.Saved);
    }

    public static void Notice(object[] change)
    {
        var (action, node, subject) = ((string)change[0], (string)change[1], (string)change[2]);
        if (action == "online") Restore(World.Resources.Find(each => each.Equals(subject)));
        if (action is not ("set" or "create" or "delete")) return;
        var id = Snapshot.Id(subject, (string)change.ElementAtOrDefault(3));
        foreach (var each in All.Where(each => $"{subject}\\".StartsWith($"{each.Name}\\", StringComparison.OrdinalIgnoreCase)))
        {
            if (!AsIntended && !(each.Resource.State == ResourceState.Online && each.Resource.OwnerNode.Equals(node))) continue;
            if (action == "delete") each.Saved.Remove(id);
            else each.Saved[id] = RegistryKey.Root(node).Save(subject)[id];
        }
    }

    public static object[][] Describe() => All.Select(each => new object[]
    {
        each.Resource.Name, each.Name, each.Saved.ToDictionary(row => row.Key, row => $"{(int)row.Value.Kind} {RegistryKey.Show(row.Value.Value)}"),
    }).ToArray();
}

// See Failure in ../outcomes.py.
public record Fault(string Call, int Number, string Node, bool Terminates);

public class DeniedException(bool terminates) : UnauthorizedAccessException("Injected failure of a registry write.")
{
    public bool Terminates => terminates;
}

public static class Calls
{
    public static List<Fault> Faults;
    static Dictionary<string, int> counts;

    public static void Reset() => (Faults, counts, Machine.Files, Machine.Services, Machine.Now) =
        (new(), new(), new(StringComparer.OrdinalIgnoreCase), new(StringComparer.OrdinalIgnoreCase), new(2024, 1, 6, 22, 0, 0));

    static bool IsStart(string call) => call.StartsWith("Start-Cluster");

    // Records a call. Returns its fault, if it is to fail.
    static Fault Make(string call, string node)
    {
        if (Faults == null) return null;
        if (World.Effects.Count > 5000)
        {
            World.Problems.Add("the script does not end");
            throw new PipelineStoppedException();
        }
        var number = counts[call] = counts.GetValueOrDefault(call) + 1;
        // A resource that never starts fails with any command.
        bool Matches(Fault each) => each.Call == call || (each.Number == 0 && counts.ContainsKey(each.Call) && IsStart(each.Call) && IsStart(call));
        var fault = Faults.Find(each => Matches(each) && (each.Number == 0 || each.Number == number) && (each.Node == "" || each.Node == node));
        World.Effects.Add(["call", node, call, fault == null ? null : "fails", number]);
        return fault;
    }

    static Fault Make(InvocationInfo call) =>
        Make($"{call.MyCommand.Name}: {string.Join(' ', call.Statement.Replace("using_", "").Split((char[])null, StringSplitOptions.RemoveEmptyEntries))}", World.Here);

    public static void Write(string node, string path, string name, string data)
    {
        if (Make($"write: {Snapshot.Id(path, name).ToLowerInvariant()} = {data}", node) is { } fault) throw new DeniedException(fault.Terminates);
    }

    // For a program or a probe, which reports a failure in its result.
    public static bool Refuses(InvocationInfo call) => Make(call) != null;

    // For a cmdlet. `aftermath` runs before the error, which may end the script.
    public static bool Fails(PSCmdlet cmdlet, Action aftermath = null) =>
        Fails(cmdlet.MyInvocation, cmdlet.WriteError, cmdlet.ThrowTerminatingError, aftermath);

    public static bool Fails(InvocationInfo call, Action<ErrorRecord> write, Action<ErrorRecord> terminate, Action aftermath = null)
    {
        if (Make(call) is not { } fault) return false;
        aftermath?.Invoke();
        (fault.Terminates ? terminate : write)(Error($"Injected failure of {call.MyCommand.Name}."));
        return true;
    }

    public static ErrorRecord Error(string message) => new(new InvalidOperationException(message), "Stub", ErrorCategory.NotSpecified, null);

    // A start that fails has already restored the checkpoint.
    public static void Start(PSCmdlet cmdlet, Resource[] resources)
    {
        var waiting = resources.Where(each => each.State != ResourceState.Online).ToList();
        if (Fails(cmdlet, () => waiting.ForEach(each => { Checkpoints.Restore(each); each.Enter(ResourceState.Failed); }))) return;
        void Start(Resource resource)
        {
            foreach (var name in resource.Providers) Start(World.Resources.Find(each => each.Equals(name)));
            resource.Enter(ResourceState.Online);
        }
        waiting.ForEach(Start);
    }

    public static void Stop(Resource resource)
    {
        World.Resources.FindAll(each => each.Providers.Contains(resource.Name)).ForEach(Stop);
        resource.Enter(ResourceState.Offline);
    }
}

[CmdletProvider("Registry", ProviderCapabilities.ShouldProcess)]
public class FailingProvider : RegistryProvider, IDynamicPropertyCmdletProvider
{
    // PowerShell does not tell a provider which command it serves.
    static object Hidden(Type type, object target, string name) =>
        type.GetProperty(name, BindingFlags.NonPublic | BindingFlags.Instance).GetValue(target);

    InvocationInfo Caller => Hidden(typeof(CmdletProvider), this, "Context") is var context
        ? (InvocationInfo)Hidden(context.GetType(), context, "MyInvocation") : null;

    void Try(Action write)
    {
        try { write(); }
        catch (DeniedException denied) when (!denied.Terminates) { Fail(denied.Message); }
    }

    public new void GetProperty(string path, Collection<string> names)
    {
        if (Caller == null || !Calls.Fails(Caller, WriteError, ThrowTerminatingError)) base.GetProperty(path, names);
    }

    public new void SetProperty(string path, PSObject values) => Try(() => base.SetProperty(path, values));
    public new void NewProperty(string path, string name, string type, object value) => Try(() => base.NewProperty(path, name, type, value));
    public new void ClearProperty(string path, Collection<string> names) => Try(() => base.ClearProperty(path, names));
    public new void RemoveProperty(string path, string name) => Try(() => base.RemoveProperty(path, name));
}

public static class Machine
{
    public static Dictionary<string, object> Files;
    public static Dictionary<string, string> Services;
    public static object Parameters;
    // Only Start-Sleep advances it.
    public static DateTime Now;
    public static DateTime UtcNow => Now;

    public static bool IsKey(string path) => System.Text.RegularExpressions.Regex.IsMatch(path, @"(?i)^HK\w+:|Registry::");
}

// A service that no script has stopped runs while the node's checkpointed resources are online there.
public class Service(string node) : Named
{
    public string DisplayName => Name;
    public string StartType => "Manual";
    public int ProcessId => 100;
    public string State => Status;
    public string Status => Machine.Services.GetValueOrDefault($"{node} {Name}") ?? (IsSystem || IsHosted ? "Running" : "Stopped");
    bool IsSystem => Equals("ClusSvc") || Equals("WinRM") || Equals("RemoteRegistry");
    bool IsHosted => Checkpoints.All.All(each => each.Resource.OwnerNode.Equals(node) && each.Resource.State == ResourceState.Online);
    public void Refresh() { }
    public void WaitForStatus(string status, object timeout = null)
    {
        if (!status.Equals(Status, StringComparison.OrdinalIgnoreCase)) throw new TimeoutException($"{Name} is {Status}.");
    }
}

public class Stopwatch
{
    DateTime start = Machine.Now;
    public static Stopwatch StartNew() => new();
    public TimeSpan Elapsed => Machine.Now - start;
    public double ElapsedMilliseconds => Elapsed.TotalMilliseconds;
    public void Start() { }
    public void Stop() { }
    public void Restart() => start = Machine.Now;
}

public class WindowsIdentity
{
    public static WindowsIdentity GetCurrent() => new();
    public string Name => @"CONTOSO\Admin";
}

public record WindowsPrincipal(WindowsIdentity Identity)
{
    public bool IsInRole(object role) => true;
}
