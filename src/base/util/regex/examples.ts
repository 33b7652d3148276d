// Finds texts that a regular expression matches.
import { RE2JS } from 're2js';
import { formatFullMatchRegex } from './format.ts';
import type { PortableRegex, RegexAlternatives, RegexNode } from './parse.ts';

/** The number of candidates can double with each quantifier, so only the first ones are kept. */
const MAX_CANDIDATES = 200;
/** The length of a candidate can double with each nested quantifier. */
const MAX_REPEATED_LENGTH = 500;

const listNodeCandidates = (node: RegexNode, alphabet: string): readonly string[] => {
  if (node.kind === 'group') return listCandidates(node.alternatives, alphabet);
  if (node.kind === 'repetition') {
    const candidates = listNodeCandidates(node.node, alphabet);
    const repeat = (count: number): readonly string[] =>
      count === 0
        ? ['']
        : candidates.filter((text) => text.length * count <= MAX_REPEATED_LENGTH).map((text) => text.repeat(count));
    return node.min === node.max ? repeat(node.min) : [...repeat(node.min), ...repeat(node.min + 1)];
  }
  if (node.kind === 'anchor') return [''];
  const compiled = RE2JS.compile(node.source);
  const characters = [...alphabet].filter((character) => compiled.matches(character));
  // A word boundary next to this node may need either a word character or another one.
  return [/\w/, /\W/].flatMap((kind) => characters.find((character) => kind.test(character)) ?? []);
};

const listCandidates = (alternatives: RegexAlternatives, alphabet: string): readonly string[] =>
  alternatives.flatMap((sequence) => {
    let candidates = [''];
    for (const node of sequence) {
      const endings = listNodeCandidates(node, alphabet);
      candidates = candidates.flatMap((start) => endings.map((ending) => start + ending)).slice(0, MAX_CANDIDATES);
    }
    return candidates;
  });

/** Lists some short texts that match the whole regex. Characters are taken from `alphabet`, in its order. */
export const listRegexExamples = (regex: PortableRegex, alphabet: string): readonly string[] => {
  const compiled = RE2JS.compile(formatFullMatchRegex(regex));
  return listCandidates(regex.alternatives, alphabet).filter((candidate) => compiled.matches(candidate));
};
