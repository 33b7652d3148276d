// Reads `allow`, `copy` and `promote-at`.

import { type ClusterOptionsSpec, COPIED_KINDS, type CopiedKind } from '../../base/model/spec.ts';
import { getInputDefinition, type InputName } from '../inputs/inputs.ts';
import { type ConfigReader, getValidInput, readInputAsOneOf } from '../reader/fields.ts';
import { splitOnCommasAndLines, type TextPart } from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';

// Matches an entry of `allow`, which is either a word such as `drift`, or a kind and object name such as
// `NetworkPolicy/deny-all`. With `delete:` in front, it permits the deletion of that object.
const ALLOW_ENTRY = /^(?:delete:(?=.*\/))?[A-Za-z][A-Za-z0-9-]*(?:\/[a-z0-9](?:[-a-z0-9.:]*[a-z0-9])?)?$/;

export const readAllowCopyAndPromoteAtInputs = (reader: ConfigReader): ClusterOptionsSpec => ({
  allow: readListInput(reader, 'allow', (part) => readAllowEntry(reader, part)),
  copiedKinds: readListInput(reader, 'copy', (part) => parseKindInCopyInput(reader, part)),
  promoteAt: readPromoteAt(reader),
});

const readAllowEntry = (reader: ConfigReader, part: TextPart): string | null => {
  if (ALLOW_ENTRY.test(part.text)) return part.text;
  reader.report(
    part.place,
    `Invalid \`allow\` entry ${quoteUserValue(part.text)}. Use the value shown in the pre-flight error, such as \`NetworkPolicy/deny-all\` or \`drift\``,
  );
  return null;
};

const readPromoteAt = (reader: ConfigReader): ClusterOptionsSpec['promoteAt'] => {
  const choice =
    readInputAsOneOf(reader, 'promote-at', ['100', 'last-step']) ?? getInputDefinition('promote-at').defaultValue;
  return choice === '100' ? 'all-traffic' : 'last-step';
};

const parseKindInCopyInput = (reader: ConfigReader, { text, place }: TextPart): CopiedKind | null => {
  const kind = COPIED_KINDS.find((candidate) => candidate.toLowerCase() === text.toLowerCase());
  if (kind === undefined)
    reader.report(
      place,
      `Objects of kind ${quoteUserValue(text)} cannot be copied${suggestClosestName(text, COPIED_KINDS)}`,
    );
  return kind ?? null;
};

/** Parses each item of a list input, in order. Duplicates and invalid items are dropped. */
const readListInput = <Value>(
  reader: ConfigReader,
  name: InputName,
  parseItem: (part: TextPart) => Value | null,
): readonly Value[] => {
  const tree = getValidInput(reader, name);
  const parts = tree === null ? [] : splitOnCommasAndLines(tree);
  return [...new Set(parts.flatMap((part) => parseItem(part) ?? []))];
};
