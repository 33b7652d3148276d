// `preview`, `match` and `mirror`: requests that reach the canary regardless of its weight.
import { atInput } from '../../findings/position.ts';
import { COHORT_NAME, COHORT_VALUE } from '../../rollout/model/cohort-text.ts';
import type { Spec, Step } from '../../rollout/model/spec.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import type { BasisPoints } from '../../util/units.ts';
import { durationOf, type Reading, soundOf } from '../text/fields.ts';
import { quote } from '../text/words.ts';

/** `header x-canary=always`, also as people write headers and YAML: `header: x-canary: always`. */
const FORM = /^(?:(header|cookie)\b\s*:?\s*)?([^\s:=]+)\s*(?:[:=]\s*(.+))?$/i;
/** As ingress-nginx has it where no value is given; then all routers agree. */
const USUAL_VALUE = 'always';
const EXAMPLE = 'Use `header x-canary=always` or `cookie canary=always`';
/** Proxies remove or rewrite these, and the value of `authorization` would be printed in reports. */
const TAKEN = ['authorization', 'connection', 'content-length', 'host', 'te', 'upgrade'];
/** Clients send these unasked. */
const COMMON = ['accept', 'content-type', 'origin'];

/** null: not given, or reported. */
const readCohort = (reading: Reading, input: 'preview' | 'match'): Cohort | null => {
  const tree = soundOf(reading, input);
  if (tree?.kind !== 'scalar') return null;
  const text = tree.text.trim();
  const refuse = (message: string): null => {
    reading.report(tree.place, message);
    return null;
  };
  const [, word, name = '', value = USUAL_VALUE] = FORM.exec(text) ?? [];
  if (word === undefined) return refuse(`${quote(text)} is not a header or cookie match. ${EXAMPLE}`);
  const kind = word.toLowerCase() === 'cookie' ? 'cookie' : 'header';
  if (!COHORT_NAME.test(name)) return refuse(`${quote(name)} is not a valid ${kind} name. ${EXAMPLE}`);
  if (kind === 'header' && name.toLowerCase() === 'cookie')
    return refuse(`To match a cookie, use \`cookie ${value === USUAL_VALUE ? 'canary' : value}=always\``);
  if (kind === 'header' && TAKEN.includes(name.toLowerCase()))
    return refuse(`The header ${quote(name)} is reserved. Use a dedicated one, such as \`x-canary\``);
  if (!COHORT_VALUE.test(value))
    return refuse(`The value ${quote(value)} may only contain letters, digits, \`-\` and \`_\`. ${EXAMPLE}`);
  if (kind === 'header' && COMMON.includes(name.toLowerCase()))
    reading.warn(
      'header-sent-by-clients',
      `Clients send the header ${quote(name)} automatically, so \`${input}\` may select more requests than intended. Use a dedicated one, such as \`x-canary\``,
    );
  return { kind, name, value };
};

/** Who gets the new version before the others: testers or chosen users, by the same rule of the route. */
export const readCohorts = (reading: Reading): Pick<Spec, 'preview' | 'match'> => {
  const [preview, match] = [readCohort(reading, 'preview'), readCohort(reading, 'match')];
  if (preview !== null && match !== null)
    reading.report(
      reading.given('match')?.tree.place ?? atInput('match'),
      '`match` and `preview` cannot be combined. Remove `preview`, and have testers send the header or cookie in `match`',
    );
  return match !== null ? { match } : preview !== null ? { preview } : {};
};

/** The cohort has the step with the weight 0: the user's own, or one of `match-for` before all others. */
export const withCohortStep = (steps: readonly Step[], reading: Reading): readonly Step[] => {
  const [first] = steps;
  const time = reading.given('match-for');
  const intervalMs = durationOf(reading, 'match-for', first?.intervalMs ?? 0, 1_000);
  if (reading.given('match') === null) {
    if (time !== null)
      reading.report(
        time.tree.place,
        '`match-for` requires `match`. Add one, such as `match: header x-plan=beta`, or remove `match-for`',
      );
    return steps;
  }
  return first?.weight === 0
    ? steps.with(0, { ...first, intervalMs })
    : [{ weight: 0, intervalMs, approval: false }, ...steps];
};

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
    `Invalid mirror percentage ${quote(text)}. Use a whole percentage from 1 to 100, such as \`20%\``,
  );
  return null;
};
