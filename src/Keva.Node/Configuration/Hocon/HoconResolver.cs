using System.Text;
using Keva.Raft;

namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// Resolves substitutions, and does the merges of objects that depend on a substitution (see the HOCON specification, "Substitutions" and
/// "Self-Referential Substitutions").
/// <para>
/// Evaluation is lazy. Evaluating an object or an array does not evaluate its fields, so objects may refer to paths within themselves. Only
/// substitutions, and concatenations that contain one, are marked as "in progress" while they are being resolved. If a lookup leads back to
/// a field that is in progress, the lookup uses the values that were assigned to the field earlier. Each node is evaluated only once.
/// </para>
/// </summary>
internal sealed class HoconResolver(ObjectNode root, IReadOnlyDictionary<string, string> environment)
{
    /// <summary>
    /// The maximum number of fields, elements and characters that may be copied, and also the maximum size of the result. A limit is needed
    /// because, with substitutions, each line of a file can double the length of a string. This limit is far higher than any real
    /// configuration needs, and low enough to do no harm.
    /// </summary>
    private const long MaxWork = 4_000_000;

    private const int MaxRecursion = 400;

    private readonly Dictionary<HoconNode, HoconNode?> evaluated = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<HoconNode> inProgress = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<HoconNode, HoconValue> built = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<HoconNode> beingBuilt = new(ReferenceEqualityComparer.Instance);
    private long work;
    private int recursion;

    /// <exception cref="ConfigurationSyntaxException">A substitution has no value, or there is a cycle.</exception>
    public HoconObject Resolve() => (HoconObject)Build(root);

    /// <summary>Creates the final value of a scalar, array or object, including everything below it.</summary>
    private HoconValue Build(HoconNode node)
    {
        if (node is ScalarNode scalar)
        {
            return scalar.Value;
        }

        if (built.TryGetValue(node, out var known))
        {
            return known;
        }

        if (!beingBuilt.Add(node))
        {
            throw new ConfigurationSyntaxException(node.Position, $"{node.KindName} contains itself through a substitution");
        }

        Enter(node);
        HoconValue result = node switch
        {
            ArrayNode array => BuildArray(array),
            ObjectNode obj => BuildObject(obj),
            _ => throw new InvariantViolationException("only evaluated nodes are built"),
        };
        Leave();
        if (result.Weight > MaxWork)
        {
            throw TooLarge(node);
        }

        beingBuilt.Remove(node);
        built.Add(node, result);
        return result;
    }

    private HoconArray BuildArray(ArrayNode array)
    {
        var items = new List<HoconValue>(array.Items.Count);
        foreach (var item in array.Items)
        {
            if (Evaluate(item) is { } value)
            {
                items.Add(Build(value));
            }
        }

        return new HoconArray(items, array.Position);
    }

    private HoconObject BuildObject(ObjectNode obj)
    {
        var fields = new OrderedDictionary<string, HoconValue>(StringComparer.Ordinal);
        foreach (var (key, stack) in obj.Fields)
        {
            if (Evaluate(stack, stack.Count) is { } value)
            {
                fields.Add(key, Build(value));
            }
        }

        return new HoconObject(fields, obj.Position);
    }

    /// <summary>
    /// Returns the value that a field has after its first N assignments, where N is <paramref name="levels"/>. The result is a scalar, an
    /// array or an object, or null if these assignments yield no value. If an outer call is already evaluating one of these
    /// assignments, this call ignores that assignment and all later ones. So a self-reference finds the earlier value.
    /// </summary>
    private HoconNode? Evaluate(FieldStack stack, int levels)
    {
        levels = LevelsBeforeProgress(stack, levels);
        if (levels == 0)
        {
            return null;
        }

        if (stack.TryGetResolved(levels - 1, out var known))
        {
            return known;
        }

        Enter(stack[levels - 1]);
        HoconNode? result = null;
        var objects = new List<ObjectNode>();
        for (var level = levels - 1; level >= 0 && result is null; level--)
        {
            switch (EvaluateLevel(stack, level))
            {
                case null:
                    break;
                case ObjectNode obj:
                    objects.Add(obj);
                    break;
                case var overriding:
                    result = overriding;
                    break;
            }
        }

        if (objects.Count > 0)
        {
            objects.Reverse();
            result = Merge(objects);
        }

        Leave();
        stack.SetResolved(levels - 1, result);
        return result;
    }

    private int LevelsBeforeProgress(FieldStack stack, int levels)
    {
        if (inProgress.Count > 0)
        {
            ChargeWork(levels, stack[0]);
            for (var level = 0; level < levels; level++)
            {
                if (inProgress.Contains(stack[level]))
                {
                    return level;
                }
            }
        }

        return levels;
    }

    private HoconNode? EvaluateLevel(FieldStack stack, int level) =>
        stack[level] is AppendNode ? Append(stack, level) : Evaluate(stack[level]);

    /// <summary>
    /// Evaluates <c>+=</c>. Consecutive appends are evaluated together, so that a long series neither needs a deep stack nor copies the
    /// array again and again.
    /// </summary>
    private ArrayNode Append(FieldStack stack, int level)
    {
        var first = level;
        while (first > 0 && stack[first - 1] is AppendNode)
        {
            first--;
        }

        var before = first == 0 ? null : Evaluate(stack, first);
        if (before is not (null or ArrayNode))
        {
            throw new ConfigurationSyntaxException(stack[first].Position, $"+= needs an array to add to; there is {before.KindName}");
        }

        var items = new List<HoconNode>(((ArrayNode?)before)?.Items ?? []);
        for (var i = first; i <= level; i++)
        {
            items.Add(((AppendNode)stack[i]).Element);
        }

        ChargeWork(items.Count, stack[level]);
        return new ArrayNode(stack[level].Position, items);
    }

    private HoconNode? Evaluate(HoconNode node)
    {
        if (node is ScalarNode or ArrayNode or ObjectNode)
        {
            return node;
        }

        if (evaluated.TryGetValue(node, out var known))
        {
            return known;
        }

        if (!inProgress.Add(node))
        {
            throw new ConfigurationSyntaxException(node.Position, "this value depends on itself");
        }

        Enter(node);
        var result = node switch
        {
            SubstitutionNode substitution => Substitute(substitution),
            ConcatenationNode concatenation => Concatenate(concatenation),
            _ => throw new InvariantViolationException("a field's += is evaluated with the field"),
        };
        Leave();
        inProgress.Remove(node);
        evaluated.Add(node, result);
        return result;
    }

    private HoconNode? Substitute(SubstitutionNode substitution)
    {
        HoconNode? found = null;
        if (substitution.IncludedAt.Count > 0)
        {
            found = LookUp([.. substitution.IncludedAt, .. substitution.Path]);
        }

        found ??= LookUp(substitution.Path) ?? LookUpVariable(substitution);
        if (found is null && !substitution.IsOptional)
        {
            throw new ConfigurationSyntaxException(
                substitution.Position,
                $"{substitution} has no value: "
                + $"{HoconPath.Render(substitution.Path)} is not defined anywhere else, neither in these files nor in the environment");
        }

        return found is ScalarNode scalar
            ? new ScalarNode(new HoconScalar(scalar.Value.Kind, scalar.Value.Text, substitution.Position))
            : found;
    }

    private HoconNode? LookUp(IReadOnlyList<string> path)
    {
        HoconNode? value = root;
        foreach (var key in path)
        {
            if (value is not ObjectNode obj || !obj.Fields.TryGetValue(key, out var stack))
            {
                return null;
            }

            value = Evaluate(stack, stack.Count);
        }

        return value;
    }

    private ScalarNode? LookUpVariable(SubstitutionNode substitution) =>
        substitution.Path.Count == 1 && environment.TryGetValue(substitution.Path[0], out var text)
            ? new ScalarNode(new HoconScalar(HoconScalarKind.String, text, substitution.Position))
            : null;

    private HoconNode? Concatenate(ConcatenationNode concatenation)
    {
        var values = new HoconNode?[concatenation.Parts.Count];
        HoconNode? first = null;
        for (var i = 0; i < values.Length; i++)
        {
            var value = Evaluate(concatenation.Parts[i].Node);
            values[i] = value;
            first ??= value;
            if (value is not null && !CanJoin(first!, value))
            {
                throw new ConfigurationSyntaxException(
                    concatenation.Parts[i].Node.Position,
                    $"{first!.KindName} and {value.KindName} cannot be joined into one value");
            }
        }

        return first switch
        {
            null => null,
            ObjectNode => Merge([.. values.OfType<ObjectNode>()]),
            ArrayNode => JoinArrays(concatenation, values),
            _ => JoinText(concatenation, values),
        };
    }

    private static bool CanJoin(HoconNode one, HoconNode other) =>
        (one, other) is (ObjectNode, ObjectNode) or (ArrayNode, ArrayNode) or (ScalarNode, ScalarNode);

    private ArrayNode JoinArrays(ConcatenationNode concatenation, HoconNode?[] values)
    {
        var items = values.OfType<ArrayNode>().SelectMany(array => array.Items).ToList();
        ChargeWork(items.Count, concatenation);
        return new ArrayNode(concatenation.Position, items);
    }

    /// <summary>
    /// Concatenates the parts into one string. An optional substitution without a value becomes an empty string, and the white space around
    /// it stays.
    /// </summary>
    private ScalarNode JoinText(ConcatenationNode concatenation, HoconNode?[] values)
    {
        var text = new StringBuilder();
        for (var i = 0; i < values.Length; i++)
        {
            var part = ((ScalarNode?)values[i])?.Value.Text ?? "";
            var space = concatenation.Parts[i].Space;
            ChargeWork(space.Length + part.Length, concatenation);
            text.Append(space).Append(part);
        }

        return new ScalarNode(new HoconScalar(HoconScalarKind.String, text.ToString(), concatenation.Position));
    }

    /// <summary>Merges objects, oldest first, without evaluating their fields.</summary>
    private ObjectNode Merge(List<ObjectNode> objects)
    {
        if (objects.Count == 1)
        {
            return objects[0];
        }

        var merged = new ObjectNode(objects[^1].Position);
        foreach (var obj in objects)
        {
            foreach (var (key, stack) in obj.Fields)
            {
                ChargeWork(stack.Count, obj);
                merged.Stack(key).PushAll(stack);
            }
        }

        return merged;
    }

    private void ChargeWork(long work, HoconNode node)
    {
        this.work += 1 + work;
        if (this.work > MaxWork)
        {
            throw TooLarge(node);
        }
    }

    private void Enter(HoconNode node)
    {
        ChargeWork(0, node);
        if (++recursion > MaxRecursion)
        {
            throw new ConfigurationSyntaxException(node.Position, "substitutions are nested too deeply here");
        }
    }

    private void Leave() => recursion--;

    private static ConfigurationSyntaxException TooLarge(HoconNode node) =>
        new(node.Position, "substitutions make the configuration too large here");
}
