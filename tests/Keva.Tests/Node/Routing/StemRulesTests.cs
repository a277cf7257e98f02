using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using static Keva.Tests.Node.Placement.Moves.MovingCluster;

namespace Keva.Tests.Node.Routing;

public sealed class StemRulesTests
{
    private static readonly LayoutRules Rules = new(
    [
        new LayoutRule("user:", Home.Spread(1)),
        new LayoutRule("order/", Home.Spread(1, "order/", "/")),
        new LayoutRule("shop/", Home.In("shop/")),
    ]);

    private static readonly Layout Settled = new(1, Rules.Map, Rules);

    [Theory]
    [InlineData("order/42/a", "order/42/b", true)]
    [InlineData("shop/a", "shop/b", true)]
    [InlineData("a", "z", true)]
    [InlineData("order/42/a", "order/43/a", false)]
    [InlineData("user:1", "user:2", false)]
    [InlineData("a", "user:1", false)]
    [InlineData("a", "shop/a", false)]
    public void A_transaction_needs_one_stem_even_if_there_is_only_one_part(string one, string other, bool isAllowed) =>
        Assert.Equal(isAllowed ? null : KevaError.BadRequest, StemRules.Validate(Settled, Set(one, other))?.Error);

    [Fact]
    public void A_batch_needs_only_one_group()
    {
        Assert.Null(StemRules.Validate(Settled, Set("user:1", "user:2"), Atomicity.None));
        Assert.NotNull(StemRules.Validate(Settled, Set("user:1", "a"), Atomicity.None));
    }

    [Theory]
    [InlineData("order/42/", true)]
    [InlineData("order/42", false)]
    [InlineData("user:1", false)]
    [InlineData("u", false)]
    public void A_prefix_is_deleted_atomically_only_within_one_stem(string prefix, bool isAllowed) =>
        Assert.Equal(isAllowed, StemRules.Validate(Settled, Transaction.Of(TransactionStep.DeletePrefix(Bytes(prefix)))) is null);

    [Fact]
    public void A_refusal_has_a_reason_and_keeps_the_words_that_released_clients_search_for() => Assert.All(
        [
            StemRules.Validate(Settled, Set("a", "shop/a"))!,
            StemRules.Validate(Settled, Set("a", "user:1"), Atomicity.WithoutRound)!,
            StemRules.Validate(Settled, Transaction.Of(TransactionStep.DeletePrefix(Bytes("u"))))!,
        ],
        refusal =>
        {
            Assert.Equal("not_together", refusal.Reason);

            // The packages of 1.1.0 recognise the refusal by these words.
            Assert.Contains("are not together", refusal.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_refusal_names_the_command_that_helps() =>
        Assert.Contains("keva unspread 'user:'", StemRules.Validate(Settled, Set("user:1", "user:2"))!.Message, StringComparison.Ordinal);

    [Fact]
    public void A_transaction_is_refused_while_only_some_of_its_keys_have_moved()
    {
        var halfWay = Settled with { Homes = Rules.Map.With(KeyInterval.ForPrefix(Bytes("shop/b")), Home.Main) };

        Assert.True(StemRules.Validate(halfWay, Set("shop/a", "shop/b"))!.IsWrongGroup);
    }

    [Fact]
    public void A_key_that_is_about_to_move_gets_no_session()
    {
        var write = Transaction.Of(TransactionStep.Set(Bytes("user:1"), default) with { Session = 1 });

        Assert.Equal(KevaError.BadRequest, StemRules.Validate(Settled with { Homes = HomeMap.AllInMain }, write)!.Error);
    }
}
