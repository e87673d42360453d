// A registry in memory for each node: the .NET classes, and a provider so that the real item cmdlets work on HKLM:.
using System;
using System.Collections.Generic;
using System.Collections.ObjectModel;
using System.Linq;
using System.Management.Automation;
using System.Management.Automation.Provider;
using Microsoft.Win32;

namespace Stubs;

public static class Registry
{
    public static RegistryKey LocalMachine => RegistryKey.Root(World.Here);

    public static void SetValue(string key, string name, object value) => SetValue(key, name, value, RegistryValueKind.Unknown);

    public static void SetValue(string key, string name, object value, RegistryValueKind kind) =>
        LocalMachine.CreateSubKey(RegistryKey.BelowRoot(key)).SetValue(name, value, kind);
}

public partial class RegistryKey
{
    const string RootName = "HKEY_LOCAL_MACHINE";

    class Data
    {
        public string Node, Path;
        public SortedDictionary<string, Data> Keys = new(StringComparer.OrdinalIgnoreCase);
        public SortedDictionary<string, (string Name, object Value, RegistryValueKind Kind)> Values = new(StringComparer.OrdinalIgnoreCase);
    }

    static Dictionary<string, Data> roots;
    Data data;
    bool writable;

    internal static void Reset() => roots = World.Nodes.ToDictionary(each => each.Name, each => new Data { Node = each.Name, Path = "" });

    static string[] Names(string path) => path.Split(['\\', '/'], StringSplitOptions.RemoveEmptyEntries);

    public static string BelowRoot(string path) => Names(path) is [var root, .. var rest] && root.ToUpperInvariant() is RootName or "HKLM"
        ? string.Join('\\', rest) : throw World.Unsupported($"the key {path}");

    public static RegistryKey Root(string node) => new() { data = roots[World.NodeNamed(node).Name], writable = true };
    public static RegistryKey OpenBaseKey(RegistryHive hive, RegistryView view) => OpenRemoteBaseKey(hive, World.Here);
    public static RegistryKey OpenRemoteBaseKey(RegistryHive hive, string node) =>
        hive == RegistryHive.LocalMachine ? Root(node) : throw World.Unsupported($"the hive {hive}");

    public string Name => $"{RootName}\\{data.Path}".TrimEnd('\\');
    public override string ToString() => Name;
    public string[] GetSubKeyNames() => data.Keys.Keys.ToArray();
    public string[] GetValueNames() => data.Values.Keys.ToArray();
    public object GetValue(string name) => data.Values.GetValueOrDefault(name).Value;
    public RegistryValueKind GetValueKind(string name) => data.Values.GetValueOrDefault(name).Kind;
    public void Close() { }

    // Records that one value is read, or all of them if the name is empty.
    public void Observe(string action, string name)
    {
        if (name == "") name = null;
        var values = (name == null ? GetValueNames() : [name]).Select(each => $"{each}={GetValue(each)}");
        World.Effects.Add([action, data.Node, data.Path, name, null, string.Join(' ', values)]);
    }

    public RegistryKey OpenSubKey(string path, bool writable = false)
    {
        var found = Names(path).Aggregate(data, (key, name) => key?.Keys.GetValueOrDefault(name));
        return found == null ? null : new RegistryKey { data = found, writable = writable };
    }

    public RegistryKey CreateSubKey(string path)
    {
        var key = data;
        foreach (var name in Names(path))
        {
            if (key.Keys.TryAdd(name, new Data { Node = key.Node, Path = $"{key.Path}\\{name}".TrimStart('\\') }))
                World.Record("create", key.Node, key.Keys[name].Path);
            key = key.Keys[name];
        }
        return new RegistryKey { data = key, writable = true };
    }

    public void SetValue(string name, object value) => SetValue(name, value, RegistryValueKind.Unknown);

    public void SetValue(string name, object value, RegistryValueKind kind)
    {
        if (!writable) throw new UnauthorizedAccessException("The key is open for reading.");
        value = PSObject.AsPSObject(value).BaseObject;
        if (kind == RegistryValueKind.Unknown) kind = KindOf(value);
        value = kind switch
        {
            RegistryValueKind.DWord => LanguagePrimitives.ConvertTo<int>(value),
            RegistryValueKind.QWord => LanguagePrimitives.ConvertTo<long>(value),
            RegistryValueKind.String or RegistryValueKind.ExpandString => value.ToString(),
            RegistryValueKind.MultiString => LanguagePrimitives.ConvertTo<string[]>(value),
            RegistryValueKind.Binary => LanguagePrimitives.ConvertTo<byte[]>(value),
            _ => throw World.Unsupported($"the type {kind}"),
        };
        name = data.Values.GetValueOrDefault(name).Name ?? name;
        Calls.Write(data.Node, data.Path, name, Show(value));
        data.Values[name] = (name, value, kind);
        World.Record("set", data.Node, data.Path, name, (int)kind, Show(value));
    }

    public void DeleteValue(string name)
    {
        if (!writable) throw new UnauthorizedAccessException("The key is open for reading.");
        Calls.Write(data.Node, data.Path, name, "nothing");
        if (!data.Values.Remove(name, out var old)) throw new ArgumentException($"There is no value '{name}'.");
        World.Record("delete", data.Node, data.Path, old.Name);
    }

    public void DeleteSubKeyTree(string name, bool throwOnMissing)
    {
        var at = name.LastIndexOf('\\');
        if (throwOnMissing || OpenSubKey(name) != null) OpenSubKey(name[..at], true).DeleteSubKeyTree(name[(at + 1)..]);
    }

    public void DeleteSubKeyTree(string name)
    {
        var key = OpenSubKey(name, true);
        Array.ForEach(key.GetSubKeyNames(), key.DeleteSubKeyTree);
        Array.ForEach(key.GetValueNames(), key.DeleteValue);
        data.Keys.Remove(name);
        World.Record("delete", data.Node, key.data.Path);
    }
}

public class TypeParameter
{
    [Parameter] public RegistryValueKind Type { get; set; }
}

[CmdletProvider("Registry", ProviderCapabilities.ShouldProcess)]
public class RegistryProvider : NavigationCmdletProvider, IDynamicPropertyCmdletProvider
{
    static RegistryKey Open(string path, bool writable = true) => Registry.LocalMachine.OpenSubKey(RegistryKey.BelowRoot(path), writable);

    protected void Fail(string message) => WriteError(new ErrorRecord(new PSArgumentException(message), "Stub", ErrorCategory.InvalidArgument, null));

    bool Has(string path, string name)
    {
        if (Open(path).GetValue(name) == null) Fail($"There is no value '{name}' in {path}.");
        return Open(path).GetValue(name) != null;
    }

    protected override Collection<PSDriveInfo> InitializeDefaultDrives() => [new("HKLM", ProviderInfo, "HKEY_LOCAL_MACHINE", "", null)];
    protected override bool IsValidPath(string path) => true;
    protected override bool ItemExists(string path) => !path.Contains('*') && Open(path) != null;
    protected override bool IsItemContainer(string path) => ItemExists(path);
    protected override bool HasChildItems(string path) => Open(path).GetSubKeyNames().Length > 0;
    protected override void GetItem(string path) => WriteItemObject(Open(path, false), path, true);

    protected override void GetChildItems(string path, bool recurse)
    {
        foreach (var child in Open(path).GetSubKeyNames().Select(name => MakePath(path, name)))
        {
            GetItem(child);
            if (recurse) GetChildItems(child, true);
        }
    }

    protected override void GetChildNames(string path, ReturnContainers containers)
    {
        foreach (var name in Open(path).GetSubKeyNames()) WriteItemObject(name, MakePath(path, name), true);
    }

    protected override void NewItem(string path, string type, object value)
    {
        if (!ShouldProcess(path)) return;
        if (ItemExists(path) && !Force) { Fail($"The key {path} exists."); return; }
        if (ItemExists(path)) World.Observe("recreate", World.Here, RegistryKey.BelowRoot(path));
        if (ItemExists(path) && !World.Has("keys-stay")) RemoveItem(path, true);
        Registry.LocalMachine.CreateSubKey(RegistryKey.BelowRoot(path));
        GetItem(path);
    }

    protected override void RemoveItem(string path, bool recurse)
    {
        if (ShouldProcess(path)) Open(GetParentPath(path, "")).DeleteSubKeyTree(GetChildName(path));
    }

    public void GetProperty(string path, Collection<string> names)
    {
        foreach (var name in names?.Count > 0 ? names : [""]) Open(path).Observe("read", name);
        WriteValues(path, names);
    }

    void WriteValues(string path, Collection<string> names)
    {
        var result = new PSObject();
        foreach (var name in names?.Count > 0 ? names.Where(name => Has(path, name)) : Open(path).GetValueNames())
            result.Properties.Add(new PSNoteProperty(name, Open(path).GetValue(name)));
        if (result.Properties.Any()) WritePropertyObject(result, path);
    }

    // Without -Type, a value that exists keeps its type.
    public void SetProperty(string path, PSObject values)
    {
        var kind = (DynamicParameters as TypeParameter)?.Type ?? RegistryValueKind.Unknown;
        foreach (var each in values.Properties.Where(_ => ShouldProcess(path)))
            Open(path).SetValue(each.Name, each.Value, kind == RegistryValueKind.Unknown ? Open(path).GetValueKind(each.Name) : kind);
    }

    public void NewProperty(string path, string name, string type, object value)
    {
        if (!ShouldProcess(path)) return;
        if (Open(path).GetValue(name) != null && !Force) { Fail($"The value '{name}' exists."); return; }
        Open(path).SetValue(name, value, string.IsNullOrEmpty(type) ? RegistryValueKind.Unknown : Enum.Parse<RegistryValueKind>(type, true));
        WriteValues(path, [name]);
    }

    public void ClearProperty(string path, Collection<string> names)
    {
        foreach (var name in names.Where(name => Has(path, name) && ShouldProcess(path)))
            Open(path).SetValue(name, Open(path).GetValue(name) is int ? 0 : "");
    }

    public void RemoveProperty(string path, string name)
    {
        if (Has(path, name) && ShouldProcess(path)) Open(path).DeleteValue(name);
    }

    public void CopyProperty(string path, string name, string newPath, string newName)
    {
        if (Has(path, name) && ShouldProcess(path)) Open(newPath).SetValue(newName, Open(path).GetValue(name));
    }

    public void MoveProperty(string path, string name, string newPath, string newName)
    {
        CopyProperty(path, name, newPath, newName);
        RemoveProperty(path, name);
    }

    public void RenameProperty(string path, string name, string newName) => MoveProperty(path, name, path, newName);

    public object SetPropertyDynamicParameters(string path, PSObject values) => new TypeParameter();
    public object GetPropertyDynamicParameters(string path, Collection<string> names) => null;
    public object ClearPropertyDynamicParameters(string path, Collection<string> names) => null;
    public object NewPropertyDynamicParameters(string path, string name, string type, object value) => null;
    public object RemovePropertyDynamicParameters(string path, string name) => null;
    public object RenamePropertyDynamicParameters(string path, string name, string newName) => null;
    public object CopyPropertyDynamicParameters(string path, string name, string newPath, string newName) => null;
    public object MovePropertyDynamicParameters(string path, string name, string newPath, string newName) => null;
}
