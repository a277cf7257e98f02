<!-- Types that libraries create by name or at run time. The compiler cannot see these uses, and would leave the types out. -->
<Directives>
  <Application>
    <!-- Akka's ReceiveActor builds a function with one parameter for the message, and one for each of up to 15 handlers. -->
    <Assembly Name="System.Private.CoreLib">
      <Type Name="System.Func`2[System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`3[System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`4[System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`5[System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`6[System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`7[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`8[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`9[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`10[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`11[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`12[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`13[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`14[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`15[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`16[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
      <Type Name="System.Func`17[System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Object,System.Boolean]" Dynamic="Required All" />
    </Assembly>
    <!-- The default settings of Akka.Remote and Akka.Streams bind these types to serializers. -->
    <Assembly Name="Google.Protobuf">
      <Type Name="Google.Protobuf.IMessage" Dynamic="Required All" />
    </Assembly>
    <Assembly Name="Akka.Streams">
      <Type Name="Akka.Streams.Serialization.StreamRefSerializer" Dynamic="Required All" />
      <Type Name="Akka.Streams.Implementation.StreamRef.IStreamRefsProtocol" Dynamic="Required All" />
      <Type Name="Akka.Streams.Implementation.StreamRef.SinkRefImpl" Dynamic="Required All" />
      <Type Name="Akka.Streams.Implementation.StreamRef.SourceRefImpl" Dynamic="Required All" />
    </Assembly>
    <!-- Keva's settings for Akka.NET name these classes. -->
    <Assembly Name="Keva.Node">
      <Type Name="Keva.Node.Dispatch.ActorSystemLogger" Dynamic="Required All" />
      <Type Name="Keva.Node.Dispatch.SilentLogger" Dynamic="Required All" />
      <Type Name="Keva.Node.Dispatch.SleepingScheduler" Dynamic="Required All" />
      <Type Name="Keva.Node.Dispatch.TurnDispatcherConfigurator" Dynamic="Required All" />
      <Type Name="Keva.Node.Dispatch.TurnMailbox" Dynamic="Required All" />
      <Type Name="Keva.Node.Transport.Associations.FirstPeerMessage" Dynamic="Required All" />
      <Type Name="Keva.Node.Transport.Associations.LaneTransport" Dynamic="Required All" />
      <Type Name="Keva.Node.Transport.Associations.NoSerializer" Dynamic="Required All" />
      <Type Name="Keva.Node.Transport.Associations.OutgoingBundle" Dynamic="Required All" />
      <Type Name="Keva.Node.Transport.Associations.PeerMessageSerializer" Dynamic="Required All" />
    </Assembly>
  </Application>
</Directives>
