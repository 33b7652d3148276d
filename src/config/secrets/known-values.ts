// A set of secret values, which finds them in a text even if they were escaped, split or cut.
import { MASK } from '../../base/util/redact.ts';

export interface KnownValues {
  add(value: string): void;
  hide(text: string): string;
}

/** Masking shorter values would make messages unreadable. */
const MIN_SECRET_LENGTH = 4;
/** A longer secret is masked wherever it occurs. A shorter one is not masked in the middle of a word. */
const MAX_WORD_LENGTH = 12;
const MAX_CUT_PREFIX_LENGTH = 200;

const ORDINARY_WORD = /^(?:[A-Za-z][a-z]{0,14}(?:[A-Z][a-z]{2,9}){0,3}[A-Z]{0,3}|[A-Z]{1,10}|[\d.]{1,5}[A-Za-z]{0,2})$/;
/** Matches a word together with the URL, image, object name or rule id that it is part of. */
const WORD_OR_NAME = /https?:\/\/[^\s"'`]+|[A-Za-z0-9]+(?:(?:[-./]|(?<=\/[\w.-]{1,100}):)[A-Za-z0-9]+)*/g;
const ALPHANUMERIC_RUN = /[A-Za-z0-9]{6,}/g;

/** True for words such as `production`, `IfNotPresent` and `TCP`, port numbers, and quantities such as `256Mi`. */
export const isOrdinaryWord = (value: string): boolean => ORDINARY_WORD.test(value);

const hasLettersAndDigits = (run: string): boolean => /\d/.test(run) && /[A-Za-z]/.test(run);

/** Lists the runs of six or more characters that mix letters and digits. No escaping changes such a run. */
export const listMixedRuns = (text: string): readonly string[] =>
  (text.match(ALPHANUMERIC_RUN) ?? []).filter(hasLettersAndDigits);

const escapeAsJson = (text: string): string => JSON.stringify(text).slice(1, -1);

/**
 * Lists the forms in which a program may quote a value. Go escapes `&`, `<` and `>` in JSON:
 * https://pkg.go.dev/encoding/json#Marshal
 */
const listQuotedForms = (value: string): readonly string[] => {
  const json = escapeAsJson(value);
  const goJson = json.replace(/[&<>]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`);
  const oneLine = value.trim().replace(/\s+/g, ' ');
  return [value, value.trim(), oneLine, json, escapeAsJson(json), goJson, encodeURIComponent(value.toWellFormed())];
};

const maskValueInText = (text: string, value: string): string =>
  text.replaceAll(value, (match, offset: number) => {
    const neighbours = text.charAt(offset - 1) + text.charAt(offset + match.length);
    return value.length <= MAX_WORD_LENGTH && /[A-Za-z0-9]/.test(neighbours) ? match : MASK;
  });

/** `publicNames` are never masked, and neither is a part of one. The caller may add to them at any time. */
export const createKnownValues = (publicNames: ReadonlySet<string>): KnownValues => {
  const words = new Set<string>();
  const values = new Set<string>();
  let mixedRuns = '';

  const isPublic = (text: string): boolean => [...publicNames].some((name) => name.includes(text));

  const isPartOfSecret = (run: string): boolean =>
    (hasLettersAndDigits(run) || run.length > MAX_WORD_LENGTH) && mixedRuns.includes(run) && !isPublic(run);

  /** Masks the start of a secret at the end of a text that was cut. */
  const maskCutSecret = (text: string): string => {
    const end = text.slice(-MAX_CUT_PREFIX_LENGTH);
    for (const { index } of end.matchAll(/(?<![A-Za-z0-9])\S/g)) {
      const prefix = end.slice(index);
      if (prefix.length < MIN_SECRET_LENGTH || isPublic(prefix)) continue;
      if ([...values].some((value) => value.startsWith(prefix))) return `${text.slice(0, -prefix.length)}${MASK}`;
    }
    return text;
  };

  return {
    add: (value) => {
      if (value.length < MIN_SECRET_LENGTH || values.has(value) || words.has(value)) return;
      for (const form of listQuotedForms(value))
        if (form.length >= MIN_SECRET_LENGTH) (isOrdinaryWord(form) ? words : values).add(form);
      mixedRuns += ` ${listMixedRuns(value).join(' ')}`;
    },
    hide: (text) =>
      [...values]
        .filter((value) => text.includes(value) && !isPublic(value))
        .sort((a, b) => b.length - a.length)
        .reduce(maskValueInText, text)
        .split(/(?=…|\.\.\.)/)
        .map((piece, index, pieces) => (index < pieces.length - 1 ? maskCutSecret(piece) : piece))
        .join('')
        .replace(ALPHANUMERIC_RUN, (run) => (isPartOfSecret(run) ? MASK : run))
        .replace(WORD_OR_NAME, (word) => (words.has(word) && !publicNames.has(word) ? MASK : word)),
  };
};
