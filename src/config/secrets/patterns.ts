// Hides the secrets whose values the action does not know, by their label or their format.
import { MASK } from '../../base/util/redact.ts';
import { findAssignedSecrets, findCredentialsInText, findRandomLookingStrings } from '../text/credentials.ts';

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
const URL_USERINFO_PATTERN = /(?<=:\/\/)(?:[^\s/:"'`]*:(?!\d+\/)[^\s"'`]+|[^\s/"'`]+)(?=@(?!sha256:))/g;
/** Matches the password of a connection string without a scheme, such as `user:password@tcp(db)`, but no image tag. */
const DSN_PASSWORD_PATTERN =
  /(?:(?<=(?:^|[\s"'=])[a-z][\w.-]{0,60}:)(?!\/\/)[^\s"'`]{1,200}|(?<=\w:)[^\s/"'`]{1,200})(?=@(?!sha256:))/gi;
const LONG_WORD_PATTERN = /[A-Za-z0-9+_]{20,}/g;

/**
 * Matches a credential's key in a file, up to its value. In YAML, the value may follow `|` or `>-` on the next line.
 * Settings such as `PASSWORD_RESET_URL` and `ROUTING_KEY` are left out, because their values are ordinary words in a
 * report.
 */
const FILE_KEY =
  /(?:(?:passw(?:or)?d|secret_key)(?:_\w{1,30}(?<!_(?:url|ttl|path|file|length)))?|passphrase|(?<!by|com)pass|pwd?|secret|token|(?:api|access|private|secret|(?<!routing|partition|cache|sort)[-_.])key)["']?[ \t]{0,20}[:=][ \t]{0,20}(?:[|>][-+]?\s{1,80})?/;
/** An unquoted value ends with its word in a connection string, and with its line in other files. */
const FILE_VALUE_PATTERNS = [/"([^"\n]{1,200})|'([^'\n]{1,200})|([^\s"';&]{1,200})/, /([^\s"'][^\r\n]{0,200})/].map(
  (value) => new RegExp(`${FILE_KEY.source}(?=${value.source})`, 'gi'),
);

/** Finds the passwords in a file such as `.env`, YAML or JSON, or in a connection string. */
export const findCredentialsInFile = (text: string): readonly string[] => {
  const settings = text.replace(/^[ \t]*#.*/gm, '');
  return FILE_VALUE_PATTERNS.flatMap((pattern) =>
    [...settings.matchAll(pattern)].map(([, ...forms]) => forms.join('')),
  );
};

/** Trace ids and digests are hexadecimal. They stay visible, because they are needed to find the cause. */
const isLikelyKey = (word: string): boolean => !/^[0-9a-f]+$/.test(word) && findRandomLookingStrings(word).length > 0;

const MIN_CREDENTIAL_LENGTH = 8;
const URL_QUERY_PATTERN = /(?<=:\/\/[^\s"'`?]{1,2000}\?)[^\s"'`]+/g;
/**
 * Matches an object that is quoted in an error. The API server quotes the whole object for an immutable or unknown
 * field, and Helm 3 quotes its patch.
 */
const QUOTED_OBJECT_PATTERN = /(?<=Invalid value): (?:\S*\{.*\}"?|"map\[.*\]")|(?<=with patch:?) \S*\{.*\}"?/s;

/**
 * Hides only unambiguous credentials, because a message also has the action's own words. A word that starts with a
 * public name stays, such as the pod in `Deployment shop/token: pod token-7d9f`.
 */
export const hideCredentialsInMessage = (message: string, publicNames?: ReadonlySet<string>): string => {
  const text = message.replace(QUOTED_OBJECT_PATTERN, '').replace(URL_USERINFO_PATTERN, MASK);
  return [...findCredentialsInText(text.replaceAll('@sha256:', ' ')), ...findAssignedSecrets(text)]
    .filter((secret) => secret.length >= MIN_CREDENTIAL_LENGTH && !secret.startsWith(MASK))
    .filter((secret) => !publicNames?.has(/^[a-z0-9]+(?=[-./])/.exec(secret)?.[0] ?? secret))
    .reduce((rest, secret) => rest.replaceAll(secret, MASK), text);
};

/** A secret that has neither a label nor a known format stays visible. */
export const hideLikelySecretsInLogLine = (line: string): string => {
  let text = line.replace(URL_USERINFO_PATTERN, MASK).replace(DSN_PASSWORD_PATTERN, MASK);
  for (const pattern of [HEADER_VALUE_PATTERN, LABELLED_VALUE_PATTERN]) text = text.replace(pattern, `$1${MASK}`);
  return hideCredentialsInMessage(text).replace(LONG_WORD_PATTERN, (word) => (isLikelyKey(word) ? MASK : word));
};

export const hideLikelySecretsInToolError = (error: string, publicNames: ReadonlySet<string>): string =>
  error
    .replace(URL_QUERY_PATTERN, MASK)
    .replace(/[A-Za-z0-9+_]{12,}/g, (run) =>
      findRandomLookingStrings(run).length > 0 && !publicNames.has(run) ? MASK : run,
    );
