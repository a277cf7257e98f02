namespace Keva.Store.Commands;

/// <summary>What a <see cref="ConditionKind.Compare"/> looks at. The numbers are part of the format of the log.</summary>
internal enum CompareTarget : byte
{
    Version = 0,
    CreateRevision = 1,
    ModRevision = 2,

    /// <summary>Values are compared byte by byte. A missing key fails every comparison of its value; its numbers are all 0.</summary>
    Value = 3,
    Lease = 4,

    /// <summary>For the record of a session: the highest revision among the session's keys.</summary>
    LatestKeyOfSession = 5,
}

/// <summary>How the stored side of a comparison must relate to the given side. The numbers are part of the format of the log.</summary>
internal enum CompareOperator : byte
{
    Equal = 0,
    Greater = 1,
    Less = 2,
    NotEqual = 3,
}
