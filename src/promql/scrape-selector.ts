import { parser } from '@prometheus-io/lezer-promql';
import { ok, problem, type Result } from '../util/units.ts';
import { type Matcher, matcherOf, unquote } from './matcher.ts';

/** A vector selector, ready to be held against scraped series. */
export interface Selector {
  /** The one metric it names; null: it chooses names in other ways. */
  readonly metric: string | null;
  /** Those on labels; on the name there are none here. */
  readonly matchers: readonly Matcher[];
  readonly matchesName: (name: string) => boolean;
  /** A label that is not there has the value ''. */
  readonly matchesLabels: (labels: ReadonlyMap<string, string>) => boolean;
}

export type { Matcher };

type Node = ReturnType<typeof parser.parse>['topNode'];

const NAME = '__name__';

/** Reads a selector as Prometheus would. Parentheses and comments around it are left out; a problem is a clause. */
export const readSelector = (text: string): Result<Selector, string> => {
  const node = selectorNode(text);
  if (node === null) return problem('it is no plain selector such as `http_requests_total{…}`');
  const textOf = (part: Node | null): string => (part === null ? '' : text.slice(part.from, part.to));
  const block = node.getChild('LabelMatchers');
  const identifier = textOf(node.getChild('Identifier'));
  const quoted = unquote(textOf(block?.getChild('QuotedLabelName') ?? null));
  const parts = ['UnquotedLabelMatcher', 'QuotedLabelMatcher'].flatMap((type) => block?.getChildren(type) ?? []);
  try {
    const matchers = parts.map((part) => {
      const label = textOf(part.getChild('LabelName')) || unquote(textOf(part.getChild('QuotedLabelName')));
      const value = unquote(textOf(part.getChild('StringLiteral')));
      return matcherOf(textOf(part), label, textOf(part.getChild('MatchOp')), value);
    });
    return ok(selectorOf(identifier || quoted, matchers));
  } catch (error) {
    return problem(error instanceof Error ? error.message : 'it cannot be read');
  }
};

/** The only selector; null where the expression is wrong, or is more than a selector. */
const selectorNode = (text: string): Node | null => {
  const top = parser.parse(text).topNode;
  let isWrong = false;
  top.cursor().iterate(({ type }) => {
    if (type.isError) isWrong = true;
  });
  const withoutComments = (node: Node | null): Node | null =>
    node?.name === 'LineComment' ? withoutComments(node.nextSibling) : node;
  let node = withoutComments(top.firstChild);
  while (node?.name === 'ParenExpr') node = withoutComments(node.firstChild);
  return !isWrong && node?.name === 'VectorSelector' ? node : null;
};

const selectorOf = (name: string, matchers: readonly Matcher[]): Selector => {
  const onName = matchers.filter(({ label }) => label === NAME);
  const onLabels = matchers.filter(({ label }) => label !== NAME);
  const metric = name || onName.find(({ operator }) => operator === '=')?.value || null;
  return {
    metric,
    matchers: onLabels,
    matchesName: (one) => (name === '' || one === name) && onName.every(({ matches }) => matches(one)),
    matchesLabels: (labels) => onLabels.every(({ label, matches }) => matches(labels.get(label) ?? '')),
  };
};
