// Parses the selector expressions of Calico network policies.

type Labels = Readonly<Record<string, string>>;
type LabelPredicate = (labels: Labels) => boolean;
type ParseResult<Value> = { readonly value: Value; readonly rest: string } | null;

const MAX_SELECTOR_LENGTH = 10_000;
const MAX_SELECTOR_DEPTH = 50;

const consumeToken = (text: string, pattern: RegExp): ParseResult<string> => {
  const match = pattern.exec(text);
  return match === null ? null : { value: match[1] ?? match[0], rest: text.slice(match[0].length).trimStart() };
};

const parseStringLiteral = (text: string): ParseResult<string> =>
  consumeToken(text, /^"([^"]*)"/) ?? consumeToken(text, /^'([^']*)'/);

const parseStringSet = (text: string): ParseResult<readonly string[]> => {
  const [, inside, rest] = /^\{([^}]*)\}\s*([\s\S]*)$/.exec(text) ?? [];
  if (inside === undefined || rest === undefined) return null;
  const values = [...inside.matchAll(/"([^"]*)"|'([^']*)'/g)].map(([, double, single]) => double ?? single ?? '');
  return { value: values, rest };
};

const COMPARISON_OPERATORS: readonly (readonly [RegExp, (actual: string | undefined, expected: string) => boolean])[] =
  [
    [/^==/, (actual, expected) => actual === expected],
    [/^!=/, (actual, expected) => actual !== expected],
    [/^contains\b/, (actual, expected) => actual?.includes(expected) === true],
    [/^starts with\b/, (actual, expected) => actual?.startsWith(expected) === true],
    [/^ends with\b/, (actual, expected) => actual?.endsWith(expected) === true],
  ];

const parseLabelComparison = (key: string, text: string): ParseResult<LabelPredicate> => {
  const notInToken = consumeToken(text, /^not in\b/);
  const inToken = notInToken ?? consumeToken(text, /^in\b/);
  if (inToken !== null) {
    const valueSet = parseStringSet(inToken.rest);
    if (valueSet === null) return null;
    const isInSet: LabelPredicate = (labels) => labels[key] !== undefined && valueSet.value.includes(labels[key]);
    return { value: notInToken === null ? isInSet : (labels) => !isInSet(labels), rest: valueSet.rest };
  }
  for (const [pattern, compare] of COMPARISON_OPERATORS) {
    const operator = consumeToken(text, pattern);
    const operand = operator === null ? null : parseStringLiteral(operator.rest);
    if (operand !== null) return { value: (labels) => compare(labels[key], operand.value), rest: operand.rest };
  }
  return null;
};

const parseSelectorTerm = (text: string, depth: number): ParseResult<LabelPredicate> => {
  if (depth > MAX_SELECTOR_DEPTH) return null;
  const negation = consumeToken(text, /^!/);
  if (negation !== null) {
    const inner = parseSelectorTerm(negation.rest, depth + 1);
    return inner === null ? null : { value: (labels) => !inner.value(labels), rest: inner.rest };
  }
  const openParen = consumeToken(text, /^\(/);
  if (openParen !== null) {
    const inner = parseOrExpression(openParen.rest, depth + 1);
    const closeParen = inner === null ? null : consumeToken(inner.rest, /^\)/);
    return inner === null || closeParen === null ? null : { value: inner.value, rest: closeParen.rest };
  }
  const allCall = consumeToken(text, /^(?:all|global)\(\s*\)/);
  if (allCall !== null) return { value: () => true, rest: allCall.rest };
  const hasCall = consumeToken(text, /^has\(\s*([\w./-]+)\s*\)/);
  if (hasCall !== null) return { value: (labels) => labels[hasCall.value] !== undefined, rest: hasCall.rest };
  const key = consumeToken(text, /^[\w./-]+/);
  return key === null ? null : parseLabelComparison(key.value, key.rest);
};

const createBinaryOperatorParser = (
  parseOperand: (text: string, depth: number) => ParseResult<LabelPredicate>,
  operator: RegExp,
  join: (tests: readonly LabelPredicate[]) => LabelPredicate,
) => {
  return (text: string, depth: number): ParseResult<LabelPredicate> => {
    const first = parseOperand(text, depth);
    if (first === null) return null;
    const tests = [first.value];
    let { rest } = first;
    for (let next = consumeToken(rest, operator); next !== null; next = consumeToken(rest, operator)) {
      const nextOperand = parseOperand(next.rest, depth);
      if (nextOperand === null) return null;
      tests.push(nextOperand.value);
      rest = nextOperand.rest;
    }
    return { value: join(tests), rest };
  };
};

const parseAndExpression = createBinaryOperatorParser(
  parseSelectorTerm,
  /^&&/,
  (tests) => (labels) => tests.every((test) => test(labels)),
);
const parseOrExpression: (text: string, depth: number) => ParseResult<LabelPredicate> = createBinaryOperatorParser(
  parseAndExpression,
  /^\|\|/,
  (tests) => (labels) => tests.some((test) => test(labels)),
);

/**
 * Parses a Calico selector into a predicate on labels. Returns null if it cannot be parsed. An empty selector means
 * `all()`.
 * https://docs.tigera.io/calico/latest/reference/resources/networkpolicy#selectors
 */
export const parseCalicoSelector = (text: string): LabelPredicate | null => {
  if (text.trim() === '') return () => true;
  const parsed = text.length > MAX_SELECTOR_LENGTH ? null : parseOrExpression(text.trim(), 0);
  return parsed?.rest === '' ? parsed.value : null;
};
