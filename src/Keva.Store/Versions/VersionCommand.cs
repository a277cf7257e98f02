using Keva.Store.Commands;
using Keva.Store.Layouts;

namespace Keva.Store.Versions;

/// <summary>What a <see cref="StepKind.ChangeVersions"/> does. The fields are those of a <see cref="FieldWriter"/>.</summary>
internal closed record VersionCommand
{
    private enum Kind
    {
        Keep = 1,
        Drop = 2,
        PurgeKey = 3,
        PurgePrefix = 4,
    }

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static VersionCommand? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        VersionCommand? command = (Kind)reader.Count() switch
        {
            Kind.Keep => new Keep(new VersionRule(reader.Text(VersionRule.MaxPrefixBytes), reader.Count(), reader.Number())),
            Kind.Drop => new Drop(reader.Text(VersionRule.MaxPrefixBytes)),
            Kind.PurgeKey => new Purge(reader.Bytes(), IsPrefix: false),
            Kind.PurgePrefix => new Purge(reader.Bytes(), IsPrefix: true),
            _ => null,
        };
        return reader.IsComplete && command is not Keep { Rule.IsValid: false } ? command : null;
    }

    public byte[] Encode()
    {
        if (this is Keep keep)
        {
            return Begin(Kind.Keep).Text(keep.Rule.Prefix).Number(keep.Rule.Count).Number(keep.Rule.MaxBytes).ToArray();
        }

        if (this is Drop drop)
        {
            return Begin(Kind.Drop).Text(drop.Prefix).ToArray();
        }

        var purge = (Purge)this;
        var kind = purge.IsPrefix ? Kind.PurgePrefix : Kind.PurgeKey;
        return Begin(kind).Bytes(purge.Key.Span).ToArray();
    }

    public Transaction ToTransaction() => Transaction.Of(new TransactionStep(StepKind.ChangeVersions, SystemKeys.VersionRules, Encode()));

    private static FieldWriter Begin(Kind kind) => new FieldWriter().Number((long)kind);

    /// <summary>Makes a rule, or changes the limits of the rule with the same prefix.</summary>
    public sealed record Keep(VersionRule Rule) : VersionCommand;

    /// <summary>Removes a rule with all its versions.</summary>
    public sealed record Drop(string Prefix) : VersionCommand;

    /// <summary>Removes the versions of one key, or of all keys with a prefix.</summary>
    public sealed record Purge(ReadOnlyMemory<byte> Key, bool IsPrefix) : VersionCommand;
}
