using Keva.Store.Commands;
using Keva.Store.Layouts;

namespace Keva.Store.Versions;

/// <summary>What a <see cref="StepKind.ChangeVersions"/> does. The fields are those of a <see cref="FieldWriter"/>.</summary>
internal abstract record VersionCommand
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

    public byte[] Encode() => (this switch
    {
        Keep { Rule: var rule } => Begin(Kind.Keep).Text(rule.Prefix).Number(rule.Count).Number(rule.MaxBytes),
        Drop drop => Begin(Kind.Drop).Text(drop.Prefix),
        _ => Begin(((Purge)this).IsPrefix ? Kind.PurgePrefix : Kind.PurgeKey).Bytes(((Purge)this).Key.Span),
    }).ToArray();

    public Transaction ToTransaction() => Transaction.Of(new TransactionStep(StepKind.ChangeVersions, SystemKeys.VersionRules, Encode()));

    private static FieldWriter Begin(Kind kind) => new FieldWriter().Number((long)kind);

    /// <summary>Makes a rule, or changes the limits of the rule with the same prefix.</summary>
    public sealed record Keep(VersionRule Rule) : VersionCommand;

    /// <summary>Removes a rule with all its versions.</summary>
    public sealed record Drop(string Prefix) : VersionCommand;

    /// <summary>Removes the versions of one key, or of all keys with a prefix.</summary>
    public sealed record Purge(ReadOnlyMemory<byte> Key, bool IsPrefix) : VersionCommand;
}
