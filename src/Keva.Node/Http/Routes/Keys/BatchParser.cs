using System.Diagnostics.CodeAnalysis;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Either a transaction, or the reason why its line was refused.</summary>
internal readonly record struct BatchLine(Transaction? Transaction, KevaFailure? Failure);

/// <summary>Reads the body of a batch: one transaction on each line. A wrong line does not affect the other lines.</summary>
internal static class BatchParser
{
    private static readonly KevaFailure WrongLength = new(
        KevaError.BadRequest,
        $"A batch has 1 to {BatchLimits.MaxTransactions} lines, with one transaction on each line; nothing was done.");

    private static readonly KevaFailure TooManyReads = new(
        KevaError.BadRequest, $"A batch has at most {BatchLimits.MaxReads} 'get' commands in all; nothing was done.");

    public static bool TryParse(
        ReadOnlyMemory<byte> body,
        int maxKeyBytes,
        int maxValueBytes,
        out List<BatchLine> lines,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        var byteOrderMark = "\uFEFF"u8;
        if (body.Span.StartsWith(byteOrderMark))
        {
            body = body[byteOrderMark.Length..];
        }

        lines = [];
        var reads = 0;
        foreach (var range in body.Span.Split((byte)'\n'))
        {
            if (!body.Span[range].ContainsAnyExcept(" \t\r"u8))
            {
                continue;
            }

            if (lines.Count == BatchLimits.MaxTransactions)
            {
                failure = WrongLength;
                return false;
            }

            if (TransactionParser.TryParse(body[range], maxKeyBytes, maxValueBytes, out var transaction, out var refusal, isInBatch: true))
            {
                reads += CountReads(transaction.Then.AsSpan()) + CountReads(transaction.Else.AsSpan());
            }

            lines.Add(new BatchLine(transaction, refusal));
        }

        if (lines.Count == 0)
        {
            failure = WrongLength;
            return false;
        }

        if (reads > BatchLimits.MaxReads)
        {
            failure = TooManyReads;
            return false;
        }

        failure = null;
        return true;
    }

    private static int CountReads(ReadOnlySpan<TransactionStep> steps)
    {
        var reads = 0;
        foreach (ref readonly var step in steps)
        {
            if (step.Kind == StepKind.Get)
            {
                reads++;
            }
        }

        return reads;
    }
}
