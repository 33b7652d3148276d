// Reads `preview`, `match` and `mirror`, which send requests to the canary regardless of its weight.

import { findHeaderPatternExample, type HeaderPattern } from '../../base/model/header-pattern.ts';
import { ROUTING_NAME_PATTERN, ROUTING_VALUE_PATTERN } from '../../base/model/header-routing.ts';
import type { Spec, StepSpec } from '../../base/model/spec.ts';
import type { HeaderRouting } from '../../base/model/traffic.ts';
import { type BasisPoints, ok, problem, type Result } from '../../base/util/units.ts';
import { type ConfigReader, getValidInput, locateInput, readOptionalDurationInput } from '../reader/fields.ts';
import { quoteUserValue } from '../text/words.ts';

/** Matches `header x-canary=always` and `cookie canary=always`. */
const HEADER_ROUTING_SYNTAX = /^(header|cookie)\s+([^\s:=]+)=(.+)$/;
/** Matches `header x-plan prefix beta-` and `header user-agent regex .*Firefox.*`. */
const PATTERN_SYNTAX = /^(header|cookie)\s+([^\s:=]+)\s+(prefix|regex)(?:\s+(.*))?$/s;
const HEADER_ROUTING_FORMAT_HINT =
  'Use `header x-canary=always`, `cookie canary=always`, `header NAME prefix TEXT` or `header NAME regex PATTERN`';
/**
 * `preview` and `match` cannot use these headers to select requests for the canary. Proxies remove or rewrite them, and
 * the value of `authorization` would be printed in reports.
 */
export const RESERVED_HEADERS: readonly string[] = [
  'authorization',
  'connection',
  'content-length',
  'host',
  'te',
  'upgrade',
];
/** HTTP clients send these headers automatically, so a match on one may select more requests than intended. */
const AUTOMATIC_HEADERS = ['accept', 'content-type', 'origin'];

/** A pattern on these headers selects ordinary users. That is the purpose of `match`, but not of `preview`. */
const BROWSER_HEADERS = ['accept-encoding', 'accept-language', 'referer', 'user-agent'];

const parseExactMatch = (kind: HeaderRouting['kind'], name: string, value: string): Result<HeaderRouting, string> => {
  if (kind === 'header' && name.toLowerCase() === 'cookie')
    return problem('To match a cookie, use `cookie NAME=VALUE`');
  if (!ROUTING_VALUE_PATTERN.test(value))
    return problem(
      `The value ${quoteUserValue(value)} may only contain letters, digits, \`-\` and \`_\`. ${HEADER_ROUTING_FORMAT_HINT}`,
    );
  return ok({ kind, name, value });
};

const parsePatternMatch = (
  kind: HeaderRouting['kind'],
  name: string,
  pattern: HeaderPattern,
): Result<HeaderRouting, string> => {
  const { type, text } = pattern;
  if (kind === 'cookie' || (name.toLowerCase() === 'cookie' && type === 'prefix'))
    return problem(
      'A cookie takes only an exact value. For a pattern, match the whole Cookie header, as in `header cookie regex (.*; *)?plan=beta.*`',
    );
  if (text === '') return problem(`The ${type} is missing. Add it, as in \`header ${name} ${type} beta\``);
  const example = findHeaderPatternExample(pattern);
  if (!example.ok) return problem(`The ${type} ${quoteUserValue(text)} ${example.problem}`);
  return ok({ kind, name, value: example.value, pattern });
};

/** Parses the text of `preview` or `match`. Fails with a message for the user. */
export const parseHeaderRoutingInput = (text: string): Result<HeaderRouting, string> => {
  const [exactParts, patternParts] = [HEADER_ROUTING_SYNTAX.exec(text), PATTERN_SYNTAX.exec(text)];
  const [, kindWord, name = ''] = patternParts ?? exactParts ?? [];
  if (kindWord === undefined)
    return problem(`${quoteUserValue(text)} is not a header or cookie match. ${HEADER_ROUTING_FORMAT_HINT}`);
  const kind = kindWord === 'cookie' ? 'cookie' : 'header';
  if (!ROUTING_NAME_PATTERN.test(name))
    return problem(`${quoteUserValue(name)} is not a valid ${kind} name. ${HEADER_ROUTING_FORMAT_HINT}`);
  if (kind === 'header' && RESERVED_HEADERS.includes(name.toLowerCase()))
    return problem(`The header ${quoteUserValue(name)} is reserved. Use a dedicated one, such as \`x-canary\``);
  if (patternParts === null) return parseExactMatch(kind, name, exactParts?.[3] ?? '');
  const type = patternParts[3] === 'prefix' ? 'prefix' : 'regex';
  return parsePatternMatch(kind, name, { type, text: patternParts[4] ?? '' });
};

/** Reads `preview` or `match`. Returns null if the input is unset, or is invalid and was reported. */
const readHeaderOrCookieMatch = (reader: ConfigReader, input: 'preview' | 'match'): HeaderRouting | null => {
  const tree = getValidInput(reader, input);
  if (tree?.kind !== 'scalar') return null;
  const headerRouting = parseHeaderRoutingInput(tree.text.trim());
  if (!headerRouting.ok) {
    reader.report(tree.place, headerRouting.problem);
    return null;
  }
  const { kind, name, pattern } = headerRouting.value;
  const previewsToBrowsers =
    input === 'preview' && pattern !== undefined && BROWSER_HEADERS.includes(name.toLowerCase());
  if (previewsToBrowsers || (kind === 'header' && AUTOMATIC_HEADERS.includes(name.toLowerCase())))
    reader.warn(
      'header-sent-by-clients',
      `Clients send the header ${quoteUserValue(name)} automatically, so \`${input}\` may select more requests than intended. Use a dedicated one, such as \`x-canary\``,
    );
  return headerRouting.value;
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
    : [{ weight: 0, intervalMs, needsApproval: false }, ...steps];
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
