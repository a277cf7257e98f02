using System.Collections;
using Keva.Store.Tree;

namespace Keva.Store;

/// <summary>
/// The records of a map in the order of their keys, from some position to the end. If the map changes during an
/// enumeration, the enumeration throws an <see cref="InvalidOperationException"/>.
/// </summary>
internal readonly struct RecordRange : IEnumerable<KeyValueRecord>
{
    private readonly KeyValueMap map;
    private readonly Leaf leaf;
    private readonly int position;

    internal RecordRange(KeyValueMap map, Leaf leaf, int position)
    {
        this.map = map;
        this.leaf = leaf;
        this.position = position;
    }

    public Enumerator GetEnumerator() => new(map, leaf, position);

    IEnumerator<KeyValueRecord> IEnumerable<KeyValueRecord>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public struct Enumerator : IEnumerator<KeyValueRecord>
    {
        private readonly KeyValueMap map;
        private readonly int changeStamp;
        private Leaf? leaf;
        private int next;

        internal Enumerator(KeyValueMap map, Leaf leaf, int position)
        {
            this.map = map;
            this.leaf = leaf;
            changeStamp = map.ChangeStamp;
            next = position;
        }

        public KeyValueRecord Current { get; private set; }

        readonly object IEnumerator.Current => Current;

        public bool MoveNext()
        {
            if (map.ChangeStamp != changeStamp)
            {
                throw new InvalidOperationException("The map was changed while it was being read.");
            }

            while (leaf is not null)
            {
                if (next < leaf.Count)
                {
                    Current = leaf[next++];
                    return true;
                }

                leaf = leaf.Next;
                next = 0;
            }

            return false;
        }

        public readonly void Reset() => throw new NotSupportedException();

        public readonly void Dispose()
        {
        }
    }
}
