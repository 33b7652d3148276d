// Hides the credentials in a pod's log line before a report quotes it.
import { findCredentialsInText, findRandomLookingStrings } from '../../config/text/credentials.ts';

const MASK = '***';
/** Matches the end of a key that names a credential, such as `apiKey`, `DB_PASS` or `password_confirmation`. */
const LABEL =
  /(?:secret|passw(?:or)?d)(?:[-_]\w{1,30})?|token|passphrase|(?<!by|com)pass|pwd|credentials?|signature|(?:api|access|private|secret|[-_?&])key/;
const SEPARATOR = /\\?["'\]]?\s{0,20}(?:=>|[:=])\s{0,20}\[?/;
/** A quoted value may have a prefix, as in Python's `b'…'` or Rust's `Some("…")`. */
const VALUE = /(?:\w{1,20}\(|[bru])?(?:"(?:\\.|[^"\\])*"?|\\"[^"]*"?|'[^']*'?)|(?:(?:bearer|basic) )?[^\s&,;"'\]]+/;
/** Matches a credential's value after its key, or after a command line flag such as `--password`. */
const LABELLED_VALUE_PATTERN = new RegExp(
  `((?:${LABEL.source})${SEPARATOR.source}|--[a-z-]{0,30}(?:${LABEL.source}) )(?:${VALUE.source})`,
  'gi',
);
/** These headers hold several words or pairs, so their value reaches to the closing quote or bracket. */
const HEADER_VALUE_PATTERN =
  /((?:authorization|cookie)\\?["']?\s?(?:=>|[:=])\s?\[?)(?:\\?"[^"]*"?|'[^']*'?|[^"'\]]+)/gi;
/** A password in a URL may hold an unescaped slash. That is often the very error that the line reports. */
const URL_USERINFO_PATTERN = /(?<=:\/\/)(?:[^\s/:"'`]*:(?!\d+\/)[^\s"'`]+|[^\s/"'`]+)(?=@)/g;
/** Matches the password of a connection string without a scheme, such as `user:password@tcp(db)`, but no image tag. */
const DSN_PASSWORD_PATTERN =
  /(?:(?<=(?:^|[\s"'=])[a-z][\w.-]{0,60}:)(?!\/\/)[^\s"'`]{1,200}|(?<=\w:)[^\s/"'`]{1,200})(?=@(?!sha256:))/gi;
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
