import type { BasisPoints } from '../../util/units.ts';
import { type Reading, soundOf } from '../text/fields.ts';
import { quote } from '../text/words.ts';

const WHOLE = /^(\d{1,3})\s*%?$/;

/** Routers take whole percents of copies. null: none are wanted, or it was reported. */
export const readMirror = (reading: Reading): BasisPoints | null => {
  const tree = soundOf(reading, 'mirror');
  if (tree?.kind !== 'scalar') return null;
  const text = tree.text.trim();
  const percent = Number(WHOLE.exec(text)?.[1] ?? Number.NaN);
  if (percent >= 1 && percent <= 100) return percent * 100;
  reading.report(
    tree.place,
    `${quote(text)} is no share of the requests; write a whole percentage from 1 to 100, such as \`20%\``,
  );
  return null;
};
