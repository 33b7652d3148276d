// Writes a parsed regular expression for a proxy.
import type { PortableRegex, RegexAlternatives, RegexNode } from './parse.ts';

/** Writes the repetition of a character or group. `max` is null if there is no upper limit. */
export type RepetitionFormatter = (source: string, min: number, max: number | null) => string;

export const formatRegexRepetition: RepetitionFormatter = (source, min, max) => {
  if (min === 0 && max === null) return `${source}*`;
  if (min === 1 && max === null) return `${source}+`;
  if (min === 0 && max === 1) return `${source}?`;
  return min === max ? `${source}{${min}}` : `${source}{${min},${max ?? ''}}`;
};

export const formatRegexAlternatives = (
  alternatives: RegexAlternatives,
  formatRepetition: RepetitionFormatter = formatRegexRepetition,
): string => {
  const formatNode = (node: RegexNode): string => {
    if (node.kind === 'group') return `(?:${formatRegexAlternatives(node.alternatives, formatRepetition)})`;
    if (node.kind === 'repetition') return formatRepetition(formatNode(node.node), node.min, node.max);
    return node.source;
  };
  return alternatives.map((sequence) => sequence.map(formatNode).join('')).join('|');
};

/** Anchors the regex at both ends, because some proxies search for a pattern and others require a full match. */
export const formatFullMatchRegex = (regex: PortableRegex, formatRepetition?: RepetitionFormatter): string => {
  const body = formatRegexAlternatives(regex.alternatives, formatRepetition);
  if (regex.ignoresCase) return `^(?i:${body})$`;
  return regex.alternatives.length > 1 ? `^(?:${body})$` : `^${body}$`;
};
