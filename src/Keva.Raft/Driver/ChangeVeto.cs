using Keva.Raft.Membership;

namespace Keva.Raft.Driver;

/// <summary>Why the owner of a <see cref="RaftDriver"/> does not let it begin a requested change of the configuration.</summary>
/// <param name="Problem">The reason for people, if the refusal is <see cref="ConfigurationRefusal.Invalid"/>.</param>
internal sealed record ChangeVeto(ConfigurationRefusal Refusal, string Problem = "");
