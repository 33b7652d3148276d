/** Matches one percent-encoded UTF-8 character: https://www.rfc-editor.org/rfc/rfc3629#section-4 */
const PERCENT_ENCODED_CHARACTER =
  /%[0-7][\da-f]|%[cd][\da-f]%[89ab][\da-f]|%e[\da-f](?:%[89ab][\da-f]){2}|%f[0-4](?:%[89ab][\da-f]){3}/gi;

/**
 * Decodes percent-encoding leniently. Invalid sequences stay unchanged, because users often leave a literal `%`
 * unencoded.
 */
export const decodePercentEncoding = (text: string): string =>
  text.replace(PERCENT_ENCODED_CHARACTER, (encoded) => {
    try {
      return decodeURIComponent(encoded);
    } catch {
      return encoded;
    }
  });
