namespace Keva.Store.Ranges;

/// <summary>The order of the records in an answer. The numbers are part of the format of the log.</summary>
internal enum SortTarget : byte
{
    Key = 0,
    Version = 1,
    CreateRevision = 2,
    ModRevision = 3,
    Value = 4,
}

/// <summary>The lowest and the highest revision that a record may have. A bound of 0 is no bound.</summary>
internal readonly record struct RevisionFilter(long Min, long Max)
{
    public bool Accepts(long revision) => revision >= Min && (Max == 0 || revision <= Max);
}

/// <summary>A step of a <see cref="RangeTransaction"/>.</summary>
internal closed record RangeStep
{
    /// <summary>Counts the keys of an interval, and returns those that pass the filters.</summary>
    public sealed record Get(KeyInterval Keys) : RangeStep
    {
        /// <summary>The most records to return; 0 or less for all.</summary>
        public long Limit { get; init; }

        /// <summary>The revision at which to read; 0 or less for now. Only a transaction that only reads can read the past.</summary>
        public long Revision { get; init; }

        /// <summary>Records that are equal in this respect are in ascending order of their keys.</summary>
        public SortTarget SortBy { get; init; }

        public bool IsDescending { get; init; }

        public bool OmitsValues { get; init; }

        public bool OnlyCounts { get; init; }

        public RevisionFilter Modified { get; init; }

        public RevisionFilter Created { get; init; }
    }

    /// <param name="Lease">The lease to which the key belongs from now on; 0 for none.</param>
    public sealed record Put(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, long Lease = 0) : RangeStep
    {
        /// <summary>The key must exist, and keeps its value.</summary>
        public bool KeepsValue { get; init; }

        /// <summary>The key must exist, and keeps its lease, its session and its deadline.</summary>
        public bool KeepsLifetime { get; init; }

        public bool ReturnsPrevious { get; init; }
    }

    public sealed record Delete(KeyInterval Keys, bool ReturnsPrevious = false) : RangeStep;

    /// <summary>Returns the records that belong to a lease before the transaction.</summary>
    public sealed record KeysOfLease(long Lease) : RangeStep;

    public sealed record Nested(RangeTransaction Transaction) : RangeStep;
}
