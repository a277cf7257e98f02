using Orleans.Storage;

namespace Orleans.Configuration;

/// <summary>Where a provider keeps its keys.</summary>
public class KevaOrleansOptions
{
    /// <summary>All keys begin with this prefix, the <see cref="ClusterOptions.ServiceId"/> and a slash.</summary>
    public string KeyPrefix { get; set; } = "orleans/";

    /// <summary>
    /// The name of a client that <c>AddKeyedKevaClient</c> has added, or else of a connection string. Null means the client without a name.
    /// </summary>
    public string? ClientName { get; set; }
}

/// <summary>The settings of a grain storage.</summary>
public sealed class KevaGrainStorageOptions : KevaOrleansOptions
{
    /// <summary>Null means the serializer that is registered under the storage's name, or else Orleans' default.</summary>
    public IGrainStorageSerializer? GrainStorageSerializer { get; set; }
}
