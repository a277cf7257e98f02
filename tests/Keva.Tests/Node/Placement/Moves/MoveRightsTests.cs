using Keva.Api;
using Keva.Node.Http.Routes.Placement;
using Keva.Node.Placement.Moves;
using Keva.Node.Security;
using Keva.Store.Layouts;

namespace Keva.Tests.Node.Placement.Moves;

/// <summary>What tokens see of a move that a key of a session holds up.</summary>
public sealed class MoveRightsTests
{
    private static readonly Layout Stalled = Layout.FromSpaces(["a/"]) with
    {
        Homes = Layout.FromSpaces([]).Homes,
        KeysMoved = 5,
        KeysToMove = 9,
        Obstacle = $"{Mover.NamesKey}a/secret' belongs to a session",
    };

    [Fact]
    public void A_read_only_token_sees_no_progress_figures_of_a_move() => Assert.Equal(new MoveModel(0, 0, null), SeenWith("read:*"));

    [Fact]
    public void An_operator_needs_read_access_to_all_keys_to_see_which_key_blocks_a_move()
    {
        Assert.Equal(5, SeenWith("operate").KeysMoved);
        Assert.DoesNotContain("secret", SeenWith("operate", "read:b/*").Obstacle!, StringComparison.Ordinal);
        Assert.Contains("secret", SeenWith("operate", "read:*").Obstacle, StringComparison.Ordinal);
        Assert.Contains("secret", SeenWith("admin").Obstacle, StringComparison.Ordinal);
    }

    private static MoveModel SeenWith(params string[] rights) => SpreadModels.MoveOf(Stalled, new AccessRights(rights));
}
