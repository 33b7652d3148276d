// Hides the credentials in a pod's log line before a report quotes it.
import { findCredentialsInText, findRandomLookingStrings } from '../../config/text/credentials.ts';

const MASK = '***';
/** Matches the value of a key that names a credential, as in `password=abc`, `"apiKey": ["a b"]` or `"token"=>"a"`. */
const LABELLED_VALUE_PATTERN =
  /((?:token|secret|passw(?:or)?d|passphrase|(?<![a-z])pass|pwd|credentials?|signature|(?:api|access|private|secret|[?&])[-_]?key)\\?["']?\s{0,20}(?:=>|[:=])\s{0,20}\[?)(?:"(?:\\.|[^"\\])*"?|\\"[^"]*"?|'[^']*'?|(?:(?:bearer|basic) )?[^\s&,;"'\]]+)/gi;
/** These headers hold several words or pairs, so their value reaches to the closing quote or bracket. */
const HEADER_VALUE_PATTERN =
  /((?:authorization|cookie)\\?["']?\s?(?:=>|[:=])\s?\[?)(?:\\?"[^"]*"?|'[^']*'?|[^"'\]]+)/gi;
/** A password in a URL may hold an unescaped slash. That is often the very error that the line reports. */
const URL_USERINFO_PATTERN = /(?<=:\/\/)(?:[^\s/:"'`]*:(?!\d+\/)[^\s"'`]+|[^\s/"'`]+)(?=@)/g;
/** Matches the password of a connection string without a scheme, such as `user:password@tcp(db)`, but no image tag. */
const DSN_PASSWORD_PATTERN = /(?<=\w:)[^\s/"'`]{1,200}(?=@(?!sha256:))/g;
const LONG_WORD_PATTERN = /[A-Za-z0-9+_]{20,}/g;

/** Trace ids and digests are hexadecimal. They stay visible, because they are needed to find the cause. */
const isLikelyKey = (word: string): boolean => !/^[0-9a-f]+$/.test(word) && findRandomLookingStrings(word).length > 0;

/** Recognises credentials by their label or their format. A secret that has neither stays visible. */
export const hideSecretsInLogLine = (line: string): string => {
  let text = line.replace(URL_USERINFO_PATTERN, MASK).replace(DSN_PASSWORD_PATTERN, MASK);
  for (const pattern of [HEADER_VALUE_PATTERN, LABELLED_VALUE_PATTERN]) text = text.replace(pattern, `$1${MASK}`);
  for (const secret of findCredentialsInText(text)) if (secret.length >= 8) text = text.replaceAll(secret, MASK);
  return text.replace(LONG_WORD_PATTERN, (word) => (isLikelyKey(word) ? MASK : word));
};
