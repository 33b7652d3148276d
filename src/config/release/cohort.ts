// Reads `preview`, `match` and `mirror`, which send requests to the canary regardless of its weight.

import { COHORT_NAME_PATTERN, COHORT_VALUE_PATTERN } from '../../model/cohort-text.ts';
import type { Spec, StepSpec } from '../../model/spec.ts';
import type { Cohort } from '../../model/traffic.ts';
import type { BasisPoints } from '../../util/units.ts';
import { type ConfigReader, getValidInput, locateInput, readOptionalDurationInput } from '../reader/fields.ts';
import { quoteUserValue } from '../text/words.ts';

/** Matches `header x-canary=always`, and also the HTTP or YAML style `header: x-canary: always`. */
const COHORT_SYNTAX = /^(?:(header|cookie)\b\s*:?\s*)?([^\s:=]+)\s*(?:[:=]\s*(.+))?$/i;
/**
 * The value that `preview` and `match` look for in a header or cookie if the user gives none. ingress-nginx expects
 * `always`, so the same default is used for every router.
 */
const DEFAULT_COHORT_VALUE = 'always';
const COHORT_FORMAT_HINT = 'Use `header x-canary=always` or `cookie canary=always`';
/**
 * `preview` and `match` cannot use these headers to select requests for the canary. Proxies remove or rewrite them, and
 * the value of `authorization` would be printed in reports.
 */
const RESERVED_HEADERS = ['authorization', 'connection', 'content-length', 'host', 'te', 'upgrade'];
/** HTTP clients send these headers automatically, so a match on one may select more requests than intended. */
const AUTOMATIC_HEADERS = ['accept', 'content-type', 'origin'];

/** Parses `preview` or `match`. Returns null if the input is unset, or is invalid and was reported. */
const readHeaderOrCookieMatch = (reader: ConfigReader, input: 'preview' | 'match'): Cohort | null => {
  const tree = getValidInput(reader, input);
  if (tree?.kind !== 'scalar') return null;
  const text = tree.text.trim();
  const reportInvalid = (message: string): null => {
    reader.report(tree.place, message);
    return null;
  };
  const [, kindWord, name = '', value = DEFAULT_COHORT_VALUE] = COHORT_SYNTAX.exec(text) ?? [];
  if (kindWord === undefined)
    return reportInvalid(`${quoteUserValue(text)} is not a header or cookie match. ${COHORT_FORMAT_HINT}`);
  const kind = kindWord.toLowerCase() === 'cookie' ? 'cookie' : 'header';
  if (!COHORT_NAME_PATTERN.test(name))
    return reportInvalid(`${quoteUserValue(name)} is not a valid ${kind} name. ${COHORT_FORMAT_HINT}`);
  if (kind === 'header' && name.toLowerCase() === 'cookie')
    return reportInvalid(
      `To match a cookie, use \`cookie ${value === DEFAULT_COHORT_VALUE ? 'canary' : value}=always\``,
    );
  if (kind === 'header' && RESERVED_HEADERS.includes(name.toLowerCase()))
    return reportInvalid(`The header ${quoteUserValue(name)} is reserved. Use a dedicated one, such as \`x-canary\``);
  if (!COHORT_VALUE_PATTERN.test(value))
    return reportInvalid(
      `The value ${quoteUserValue(value)} may only contain letters, digits, \`-\` and \`_\`. ${COHORT_FORMAT_HINT}`,
    );
  if (kind === 'header' && AUTOMATIC_HEADERS.includes(name.toLowerCase()))
    reader.warn(
      'header-sent-by-clients',
      `Clients send the header ${quoteUserValue(name)} automatically, so \`${input}\` may select more requests than intended. Use a dedicated one, such as \`x-canary\``,
    );
  return { kind, name, value };
};

/**
 * Reads which requests reach the canary first: those of testers (`preview`) or of selected users (`match`). Both use
 * the same route rule, so only one may be set.
 */
export const readPreviewAndMatchInputs = (reader: ConfigReader): Pick<Spec, 'preview' | 'match'> => {
  const [preview, match] = [readHeaderOrCookieMatch(reader, 'preview'), readHeaderOrCookieMatch(reader, 'match')];
  if (preview !== null && match !== null)
    reader.report(
      locateInput(reader, 'match'),
      '`match` and `preview` cannot be combined. Remove `preview`, and have testers send the header or cookie in `match`',
    );
  if (match !== null) return { match };
  return preview === null ? {} : { preview };
};

/**
 * With `match`, the first step has weight 0, so that only matching users reach the canary. That step lasts `match-for`,
 * and is added if the user's steps lack it.
 */
export const withZeroWeightMatchStep = (steps: readonly StepSpec[], reader: ConfigReader): readonly StepSpec[] => {
  const [firstStep] = steps;
  const matchForInput = reader.getInput('match-for');
  const intervalMs = readOptionalDurationInput(reader, 'match-for') ?? firstStep?.intervalMs ?? 0;
  if (reader.getInput('match') === null) {
    if (matchForInput !== null)
      reader.report(
        matchForInput.tree.place,
        '`match-for` requires `match`. Add one, such as `match: header x-plan=beta`, or remove `match-for`',
      );
    return steps;
  }
  return firstStep?.weight === 0
    ? steps.with(0, { ...firstStep, intervalMs })
    : [{ weight: 0, intervalMs, approval: false }, ...steps];
};

const WHOLE_PERCENTAGE = /^(\d{1,3})\s*%?$/;

/**
 * Reads `mirror`, which must be a whole percentage because routers accept no fractions. Returns basis points, or null
 * if it is unset or invalid.
 */
export const readMirrorPercentage = (reader: ConfigReader): BasisPoints | null => {
  const tree = getValidInput(reader, 'mirror');
  if (tree?.kind !== 'scalar') return null;
  const text = tree.text.trim();
  const percent = Number(WHOLE_PERCENTAGE.exec(text)?.[1] ?? Number.NaN);
  if (percent >= 1 && percent <= 100) return percent * 100;
  reader.report(
    tree.place,
    `Invalid mirror percentage ${quoteUserValue(text)}. Use a whole percentage from 1 to 100, such as \`20%\``,
  );
  return null;
};
