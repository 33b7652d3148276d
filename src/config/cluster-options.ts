import { type ClusterOptionsSpec, COPIED_KINDS, type CopiedKind } from '../rollout/model/spec.ts';
import { choiceOf, type Reading, soundOf } from './text/fields.ts';
import { type Part, piecesOf } from './text/tree.ts';
import { quote, suggestion } from './text/words.ts';

// `drift`, `NetworkPolicy/deny-all`: a word, or a kind and the name of an object.
const ALLOWED = /^[A-Za-z][A-Za-z0-9-]*(?:\/[a-z0-9](?:[-a-z0-9.:]*[a-z0-9])?)?$/;

/** What the release is told about the cluster around it. */
export const readClusterOptions = (reading: Reading): ClusterOptionsSpec => ({
  allow: listOf(reading, 'allow', (part) => {
    // As a refusal has it in a sentence: `NetworkPolicy "deny-all"`.
    const text = part.text.replace(/^([A-Za-z]+)\s+"?([^"\s]+)"?$/, '$1/$2');
    if (ALLOWED.test(text)) return text;
    reading.report(
      part.place,
      `${quote(part.text)} names nothing that could be allowed; write it as the refusal does, such as \`NetworkPolicy/deny-all\` or \`drift\``,
    );
    return null;
  }),
  copy: listOf(reading, 'copy', (part) => copiedKind(reading, part)),
  promoteAt: choiceOf(reading, 'promote-at', ['100', 'last-step'], '100') === '100' ? 'all-traffic' : 'last-step',
});

/** `kubectl api-resources` */
const SHORT: Readonly<Record<string, string>> = {
  netpol: 'networkpolicy',
  pdb: 'poddisruptionbudget',
  smon: 'servicemonitor',
  pmon: 'podmonitor',
  dr: 'destinationrule',
};

const copiedKind = (reading: Reading, { text, place }: Part): CopiedKind | null => {
  const lower = text.toLowerCase();
  const word = SHORT[lower] ?? lower.replace(/ies$/, 'y').replace(/([a-z])s$/, '$1');
  const kind = COPIED_KINDS.find((known) => known.toLowerCase() === word || known.toLowerCase() === lower);
  if (kind === undefined)
    reading.report(place, `objects of the kind ${quote(text)} cannot be copied${suggestion(text, COPIED_KINDS)}`);
  return kind ?? null;
};

/** Each once, in the order written. */
const listOf = <Value>(reading: Reading, name: string, read: (part: Part) => Value | null): readonly Value[] => {
  const tree = soundOf(reading, name);
  const parts = tree === null ? [] : piecesOf(tree);
  return [...new Set(parts.flatMap((part) => read(part) ?? []))];
};
