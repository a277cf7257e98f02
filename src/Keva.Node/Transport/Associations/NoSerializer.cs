using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// Replaces the Akka serializers that instantiate whatever type a message names. With those serializers, an attacker who can reach the port
/// could run arbitrary code. Only standalone nodes use this replacement, because they never need those serializers. Nodes that are embedded
/// in an application do not use it.
/// </summary>
internal sealed class NoSerializer(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>Akka calls this constructor for serializers that have settings.</summary>
    public NoSerializer(ExtendedActorSystem system, Config settings)
        : this(system) => _ = settings;

    /// <summary>No message uses this serializer id. Messages with the ids of the replaced serializers cannot be read.</summary>
    public override int Identifier => 3701;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) => throw new SerializationException($"nodes do not send each other a {obj.GetType()}");

    public override object FromBinary(byte[] bytes, Type type) => throw new SerializationException("nodes do not send each other objects");
}
