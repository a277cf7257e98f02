using Akka.Actor;
using Keva.Node.Gateway;

namespace Keva.Application;

/// <summary>A singleton that uses the store, as an application's actors would.</summary>
public sealed class OnlyOne : Pulse
{
    public OnlyOne(IKeyValueService store) =>
        ReceiveAsync<int>(async _ => await store.SetAsync("only-one"u8.ToArray(), "is here"u8.ToArray()));

    protected override void PreStart()
    {
        base.PreStart();
        Self.Tell(0);
    }
}
