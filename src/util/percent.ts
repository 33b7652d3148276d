/** One character as UTF-8: https://www.rfc-editor.org/rfc/rfc3629#section-4 */
const ENCODED =
  /%[0-7][\da-f]|%[cd][\da-f]%[89ab][\da-f]|%e[\da-f](?:%[89ab][\da-f]){2}|%f[0-4](?:%[89ab][\da-f]){3}/gi;

/** Without percent-encoding. People write a `%` that is none, or leave out the encoding: what is not encoded stays. */
export const percentDecoded = (text: string): string =>
  text.replace(ENCODED, (encoded) => {
    try {
      return decodeURIComponent(encoded);
    } catch {
      return encoded;
    }
  });
