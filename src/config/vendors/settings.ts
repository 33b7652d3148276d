import { atInput } from '../../findings/position.ts';
import type { ProviderKind } from '../../rollout/model/provider-kind.ts';
import type { ProviderSpec } from '../../rollout/model/providers-spec.ts';
import type { Ms } from '../../util/units.ts';
import { formatDuration, parseDuration } from '../text/durations.ts';
import { type Reading, scalarOf } from '../text/fields.ts';
import { unquoted } from '../text/quotes.ts';
import { listed, suggestion } from '../text/words.ts';

const INPUT = 'store-settings';
const MINUTE: Ms = 60_000;
const HOUR: Ms = 3_600_000;
const LONGEST_BUCKET: Ms = 300_000;

type Say = (message: string) => void;

/** Lines, or one line with commas. No value is quoted in a message: somebody may have put a key here. */
const pairsIn = (text: string, known: readonly string[], say: Say): ReadonlyMap<string, string> => {
  const pairs = new Map<string, string>();
  const bare = text
    .replace(/(?:^|\s)#.*$/gm, '')
    .trim()
    .replace(/^\{(.*)\}$/s, '$1');
  const entries = bare.split(/\n|,(?=\s*"?[a-z]+(?:":|:\s|=))/).filter((line) => line.trim() !== '');
  for (const [index, entry] of entries.entries()) {
    const [, name = '', value = ''] = /^\s*(?:- )?"?([A-Za-z_-]{1,20})"?\s*[:=](.*)$/s.exec(entry) ?? [];
    if (name === '') say(`entry ${index + 1} is no setting; write \`name: value\`, for ${listed(known)}`);
    else if (!known.includes(name)) say(`unknown setting \`${name}\`${suggestion(name, known)}`);
    else if (pairs.has(name)) say(`\`${name}\` is given twice`);
    else pairs.set(name, unquoted(value.trim()));
  }
  return pairs;
};

/** With the vendor's defaults, also for what is wrong and reported. */
export const readVendorSettings = (
  reading: Reading,
  kind: ProviderKind,
): Pick<ProviderSpec, 'settings' | 'bucketMs' | 'delayMs'> => {
  const tree = scalarOf(reading, INPUT);
  const say: Say = (message) => reading.report(tree?.place ?? atInput(INPUT), message);
  const given = pairsIn(tree?.text ?? '', [...Object.keys(kind.settings), 'bucket', 'delay'], say);
  const settings = Object.entries(kind.settings).map(([name, { form, example, default: usual }]) => {
    const value = given.get(name);
    const like = `a line such as \`${name}: ${example}\``;
    if (value !== undefined && form.test(value)) return [name, value];
    if (value !== undefined)
      say(`\`${name}\` ${value === '' ? 'is empty' : `has not the form that ${kind.title} takes`}; write ${like}`);
    else if (usual === undefined) say(`${kind.title} needs \`${name}\`; add ${like} to \`${INPUT}\``);
    return [name, usual ?? example];
  });
  const duration = (name: string, usual: Ms, least: Ms, most: Ms): Ms => {
    const text = given.get(name);
    const read = text === undefined ? null : parseDuration(text, least, most);
    if (read?.ok === false)
      say(
        `\`${name}\` is a duration from \`${formatDuration(least)}\` to \`${formatDuration(most)}\`; without it, \`${formatDuration(usual)}\` applies`,
      );
    return read?.ok === true ? read.value : usual;
  };
  const bucketMs = duration('bucket', kind.bucketMs, kind.finestMs, LONGEST_BUCKET);
  // Some stores count their buckets from the hour, others from the epoch.
  if (bucketMs % kind.finestMs !== 0 || HOUR % bucketMs !== 0)
    say(
      `\`bucket\` has to be a multiple of \`${formatDuration(kind.finestMs)}\` that divides an hour, such as \`${formatDuration(kind.bucketMs)}\``,
    );
  else if (kind.shortBucketsMs?.includes(bucketMs) === false && bucketMs % MINUTE !== 0)
    say(
      `${kind.title} does not support this \`bucket\`; use whole minutes, or one of ${listed(kind.shortBucketsMs.map((ms) => `${ms / 1000}s`))}`,
    );
  return { settings: Object.fromEntries(settings), bucketMs, delayMs: duration('delay', kind.delayMs, 1_000, HOUR) };
};
