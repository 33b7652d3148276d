// Checks a header pattern against Envoy's limit on RE2 programs. Envoy rejects a route configuration that exceeds it.
import { parseHeaderPattern } from '../../../../base/model/header-pattern.ts';
import type { HeaderRouting } from '../../../../base/model/traffic.ts';
import type { RegexAlternatives, RegexNode } from '../../../../base/util/regex/parse.ts';

/** RE2 matches bytes, so a dot or a negated class needs instructions for each length of a UTF-8 sequence. */
const NON_ASCII_INSTRUCTIONS = 10;
const FIXED_INSTRUCTIONS = 6;

const estimateCharacterSize = (source: string, ignoresCase: boolean): number => {
  const matcher = new RegExp(source, ignoresCase ? 'i' : '');
  const matchesCode = (code: number): boolean => code >= 0 && matcher.test(String.fromCharCode(code));
  let size = matcher.test('é') ? NON_ASCII_INSTRUCTIONS : 0;
  for (let code = 0; code < 128; code++) if (matchesCode(code) && !matchesCode(code - 1)) size++;
  // The letters `k` and `s` each have a third case outside ASCII.
  if (ignoresCase) size += 3 * ['k', 's'].filter((letter) => matcher.test(letter)).length;
  return size;
};

const estimateNodeSize = (node: RegexNode, ignoresCase: boolean): number => {
  if (node.kind === 'group') return estimateAlternativesSize(node.alternatives, ignoresCase);
  if (node.kind === 'repetition') {
    const copies = node.max ?? Math.max(1, node.min);
    const branches = node.max === null ? 2 : node.max - node.min;
    return copies * estimateNodeSize(node.node, ignoresCase) + branches;
  }
  return node.kind === 'anchor' ? 1 : estimateCharacterSize(node.source, ignoresCase);
};

const estimateAlternativesSize = (alternatives: RegexAlternatives, ignoresCase: boolean): number =>
  alternatives.flat().reduce((sum, node) => sum + estimateNodeSize(node, ignoresCase), alternatives.length - 1);

/** Returns null if the pattern fits. The size is estimated, because re2js counts characters and not bytes. */
export const describeOversizedHeaderPattern = ({ pattern }: HeaderRouting, maxProgramSize: number): string | null => {
  if (pattern === undefined) return null;
  const { alternatives, ignoresCase } = parseHeaderPattern(pattern);
  const size = FIXED_INSTRUCTIONS + estimateAlternativesSize(alternatives, ignoresCase);
  if (size <= maxProgramSize) return null;
  return `the pattern needs about ${size} RE2 instructions, and the proxy allows ${maxProgramSize} by default. Shorten it`;
};
