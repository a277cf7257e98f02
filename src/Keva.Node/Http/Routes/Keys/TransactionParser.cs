using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Services.Keys;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// A strict parser for transactions such as <c>{"if":[…],"then":[…],"else":[…]}</c>. If a property is unknown, appears twice, is missing or
/// has the wrong type, the error says where.
/// </summary>
internal sealed class TransactionParser
{
    private const int MaxParts = 128;

    private static readonly JsonDocumentOptions Options = new() { AllowDuplicateProperties = false };

    private readonly int maxKeyBytes;
    private readonly int maxValueBytes;

    // Where the parser is. Only an error needs that as text.
    private (string List, int? Index) place = ("", null);

    private TransactionParser(int maxKeyBytes, int maxValueBytes)
    {
        this.maxKeyBytes = maxKeyBytes;
        this.maxValueBytes = maxValueBytes;
    }

    private string Path => place.Index is { } index ? string.Create(CultureInfo.InvariantCulture, $"{place.List}[{index}]") : place.List;

    /// <param name="isInBatch">Whether the transaction may name its idempotency key, because it has no headers of its own.</param>
    public static bool TryParse(
        ReadOnlyMemory<byte> body,
        int maxKeyBytes,
        int maxValueBytes,
        [NotNullWhen(true)] out Transaction? transaction,
        [NotNullWhen(false)] out KevaFailure? failure,
        bool isInBatch = false)
    {
        transaction = null;
        failure = Utf8.IsValid(body.Span) ? null : new KevaFailure(KevaError.BadRequest, "The body is not UTF-8.");
        if (failure is not null)
        {
            return false;
        }

        try
        {
            using var document = JsonDocument.Parse(body, Options);
            transaction = new TransactionParser(maxKeyBytes, maxValueBytes).Read(document.RootElement, isInBatch);
            return true;
        }
        catch (JsonException error)
        {
            failure = new KevaFailure(KevaError.BadRequest, string.Create(
                CultureInfo.InvariantCulture,
                $"The body is not one JSON object, or has a property twice: "
                + $"it goes wrong at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}."));
        }
        catch (InvalidOperationException)
        {
            failure = new KevaFailure(KevaError.BadRequest, "A property name has an escape that stands for half a character.");
        }
        catch (RefusedException refusal)
        {
            failure = refusal.Failure;
        }

        return false;
    }

    private Transaction Read(JsonElement root, bool isInBatch)
    {
        if (root.ValueKind != JsonValueKind.Object)
        {
            throw Refuse("""must be an object such as {"if":[{"key":"a","revision":7}],"then":[{"cmd":"set","key":"a","val":"1"}]}""");
        }

        ImmutableArray<Condition> conditions = [];
        ImmutableArray<TransactionStep> then = [];
        ImmutableArray<TransactionStep> otherwise = [];
        ReadOnlyMemory<byte> idempotencyKey = default;
        foreach (var property in root.EnumerateObject())
        {
            place = ("", null);
            switch (property.Name)
            {
                case "if":
                    conditions = ReadList(property, ReadCondition);
                    break;
                case "then":
                    then = ReadList(property, ReadStep);
                    break;
                case "else":
                    otherwise = ReadList(property, ReadStep);
                    break;
                case "idempotency_key" when isInBatch:
                    idempotencyKey = ReadIdempotencyKey(property);
                    break;
                default:
                    var more = isInBatch ? "'idempotency_key', " : "";
                    throw Refuse($"has no property '{OneLineOf(property.Name)}'; it has {more}'if', 'then' and 'else'");
            }
        }

        place = ("", null);
        var transaction = new Transaction(conditions, then, otherwise) { IdempotencyKey = idempotencyKey };
        if (then.IsEmpty && otherwise.IsEmpty)
        {
            throw Refuse("does nothing: give it commands in 'then' or 'else'");
        }

        var max = maxKeyBytes + maxValueBytes;
        return transaction.ContentBytes <= max
            ? transaction
            : throw new RefusedException(new KevaFailure(
                KevaError.ValueTooLarge,
                $"The keys and values of the transaction are longer than the {max} bytes that are allowed for all of them.",
                max));
    }

    // Trimmed like the header, so that a transaction can be retried alone.
    private byte[] ReadIdempotencyKey(JsonProperty property) =>
        property.Value.ValueKind == JsonValueKind.String
        && TextOf(property).Trim() is { Length: > 0 and <= IdempotencyKeys.MaxCharacters } text
            ? Encoding.UTF8.GetBytes(text)
            : throw Refuse($"needs a text of 1 to {IdempotencyKeys.MaxCharacters} characters as its 'idempotency_key'");

    private ImmutableArray<T> ReadList<T>(JsonProperty list, Func<JsonElement, T> read)
    {
        place = (list.Name, null);
        if (list.Value.ValueKind != JsonValueKind.Array)
        {
            throw Refuse("must be a list");
        }

        if (list.Value.GetArrayLength() > MaxParts)
        {
            throw Refuse($"has more than {MaxParts} parts");
        }

        var items = ImmutableArray.CreateBuilder<T>(list.Value.GetArrayLength());
        foreach (var item in list.Value.EnumerateArray())
        {
            place.Index = items.Count;
            if (item.ValueKind != JsonValueKind.Object)
            {
                throw Refuse("must be an object");
            }

            items.Add(read(item));
        }

        return items.MoveToImmutable();
    }

    private Condition ReadCondition(JsonElement item)
    {
        ReadOnlyMemory<byte>? key = null;
        Func<ReadOnlyMemory<byte>, Condition>? make = null;
        var relation = ReadOperator(item);
        foreach (var property in item.EnumerateObject().Where(property => property.Name != "op"))
        {
            if (property.Name is "key" or "key64")
            {
                key = key is null ? ReadKey(property) : throw Refuse("takes 'key' or 'key64', not both");
                continue;
            }

            Func<ReadOnlyMemory<byte>, Condition> next = property switch
            {
                { Name: "created" or "version" } => ReadComparison(property, relation),
                { Name: "revision" or "exists" or "val" or "val64" } when relation != CompareOperator.Equal =>
                    ReadComparison(property, relation),
                { Name: "revision", Value.ValueKind: JsonValueKind.Number }
                    when property.Value.TryGetInt64(out var revision) && revision >= 0 => name => Condition.RevisionIs(name, revision),
                { Name: "revision" } => throw Refuse("'revision' must be a whole number, 0 for no such key"),
                { Name: "exists", Value.ValueKind: JsonValueKind.True } => Condition.Exists,
                { Name: "exists", Value.ValueKind: JsonValueKind.False } => name => Condition.RevisionIs(name, 0),
                { Name: "exists" } => throw Refuse("'exists' must be true or false"),
                { Name: "val" or "val64" } when ReadValue(property) is var value => name => Condition.ValueIs(name, value),
                _ => throw Refuse(
                    $"has no property '{OneLineOf(property.Name)}'; "
                    + "a condition has 'key', perhaps 'op', and one of 'revision', 'created', 'version', 'exists', 'val' and 'val64'"),
            };
            make = make is null ? next : throw Refuse("checks the key in two ways: write a condition for each");
        }

        return make is null
            ? throw Refuse("needs one of 'revision', 'created', 'version', 'exists', 'val' and 'val64'")
            : make(key ?? throw Refuse("needs a 'key'"));
    }

    private CompareOperator ReadOperator(JsonElement item) => !item.TryGetProperty("op", out var given)
        ? CompareOperator.Equal
        : (given.ValueKind == JsonValueKind.String ? given.GetString() : null) switch
        {
            "=" => CompareOperator.Equal,
            "!=" => CompareOperator.NotEqual,
            "<" => CompareOperator.Less,
            ">" => CompareOperator.Greater,
            _ => throw Refuse("'op' must be '=', '!=', '<' or '>'"),
        };

    private Func<ReadOnlyMemory<byte>, Condition> ReadComparison(JsonProperty property, CompareOperator relation)
    {
        var target = property.Name switch
        {
            "revision" => CompareTarget.ModRevision,
            "created" => CompareTarget.CreateRevision,
            "version" => CompareTarget.Version,
            "exists" => throw Refuse("'exists' takes no 'op'"),
            _ => CompareTarget.Value,
        };
        if (target == CompareTarget.Value)
        {
            var value = ReadValue(property);
            return key => Condition.Compare(key, target, relation, 0, value);
        }

        return property.Value.ValueKind == JsonValueKind.Number && property.Value.TryGetInt64(out var number) && number >= 0
            ? key => Condition.Compare(key, target, relation, number)
            : throw Refuse($"'{property.Name}' must be a whole number, 0 for no such key");
    }

    /// <summary>Reads a command, which has the same form as in <c>POST /</c>.</summary>
    private TransactionStep ReadStep(JsonElement item)
    {
        if (!JsonCommandParser.TryParse(JsonMarshal.GetRawUtf8Value(item), maxKeyBytes, maxValueBytes, out var command, out var failure))
        {
            throw new RefusedException(failure with { Message = $"{Path}: {failure.Message}" });
        }

        return command.Verb == CommandVerb.List ? throw Refuse("is a list, which has no place in a transaction") : command.ToStep();
    }

    private ReadOnlyMemory<byte> ReadKey(JsonProperty property)
    {
        var key = ReadBytes(property);
        return (SystemKeys.Contains(key) ? KeyValueLimits.Reserved : KeyValueLimits.CheckLength(key.Length, maxKeyBytes)) is { } bad
            ? throw new RefusedException(bad with { Message = $"{Path}: {bad.Message}" })
            : key;
    }

    private ReadOnlyMemory<byte> ReadValue(JsonProperty property)
    {
        var value = ReadBytes(property);
        return value.Length <= maxValueBytes ? value : throw new RefusedException(KeyValueLimits.ValueTooLarge(maxValueBytes));
    }

    private byte[] ReadBytes(JsonProperty property)
    {
        if (property.Value.ValueKind != JsonValueKind.String)
        {
            throw Refuse($"'{property.Name}' must be a string");
        }

        if (property.Name is "key" or "val")
        {
            return Encoding.UTF8.GetBytes(TextOf(property));
        }

        return property.Value.TryGetBytesFromBase64(out var bytes) ? bytes : throw Refuse($"'{property.Name}' is not base64");
    }

    private string TextOf(JsonProperty property)
    {
        try
        {
            return property.Value.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw Refuse($"'{property.Name}' has an escape that stands for half a character (a lone surrogate)");
        }
    }

    private static string OneLineOf(string text) => TextTruncation.Truncate(text, 64).ToString();

    private RefusedException Refuse(string problem) =>
        new(new KevaFailure(KevaError.BadRequest, $"{(Path.Length == 0 ? "The transaction" : $"'{Path}'")} {problem}."));

    /// <summary>Thrown to abort parsing, so that nested methods need not return errors.</summary>
    private sealed class RefusedException(KevaFailure failure) : Exception(failure.Message)
    {
        public KevaFailure Failure { get; } = failure;
    }
}
