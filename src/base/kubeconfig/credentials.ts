import { asArray } from '../util/shape.ts';

/** The search for secrets stops at this depth, which no real kubeconfig reaches. */
const MAX_DEPTH = 20;
const SECRET_NAME = /token|secret|passw|passphrase|key-data|credential/i;
/** Despite their names, these `auth-provider` keys hold no secret. They name fields in another tool's output. */
const NON_SECRET_KEYS = /^(?:token-key|expiry-key)$/;
const FILE_PATH_KEYS = /^(?:tokenFile|token-file|client-key)$/;
const LIKELY_FILE_PATH = /^(?:\/[^/]|[.~$]|[a-z]:[\\/]|.{0,19}$)/i;
/**
 * Matches the names of exec plugin variables whose values are not masked as secrets. Masking `true`, `default` or a
 * project name would garble every report. Masking a role or a client ID would hide it in the API server's 403 messages.
 */
const HARMLESS_VARIABLE =
  /PROFILE|REGION|ENDPOINTS|CLUSTER|PROJECT|ROLE|(?:CLIENT|TENANT|ACCOUNT|SUBSCRIPTION)_ID$|(?:^|_)(?:PATH|HOME|DEBUG)$/i;
const HARMLESS_VALUE = /^(?:[a-z-]{0,20}(?:-\d{1,3})?|.{0,2})$/i;
const SECRET_VARIABLE = /SECRET|TOKEN|PASS|KEY(?!CLOAK)|CREDENTIAL|AUTH(?!ORITY|_(?:ROLE|PATH|METHOD|TYPE|MODE)$)|PWD/i;
const FILE_VARIABLE = /_(?:FILE|PATH|DIR)$/i;
/** Matches flags such as `--token-cache-dir` and `--client-secret-file`, whose values are not secrets. */
const HARMLESS_ARGUMENT = /cache|file|path|dir|type|url/i;
/**
 * Matches the `auth-provider` fields that hold settings instead of secrets, such as the issuer URL and the client id.
 */
const NON_SECRET_PROVIDER_KEYS =
  /^(?:client-id|idp-issuer-url|idp-certificate-authority.*|(?:extra-)?scopes|expir.*|apiserver-id|tenant-id|environment|config-mode|cmd-.*|.*-key)$/;

/**
 * Lists every credential in a kubeconfig, or in part of one, in each form in which it could be printed. Misplaced
 * credentials are included, such as a token in `tokenFile` or a private key in `client-key`.
 */
export const listKubeconfigCredentials = (value: unknown): readonly string[] =>
  collectSecretsRecursively(value, 0, new Set());

/** `visited` prevents endless recursion, because YAML aliases can form cycles. */
const collectSecretsRecursively = (value: unknown, depth: number, visited: Set<object>): readonly string[] => {
  if (typeof value === 'string')
    return looksLikeSecret(value) ? listPrintableSecretForms(value) : listUrlCredentials(value);
  if (typeof value !== 'object' || value === null || depth > MAX_DEPTH || visited.has(value)) return [];
  visited.add(value);
  const fieldSecrets = Object.entries(value).flatMap(([key, field]: [string, unknown]) => [
    ...listSecretsInField(key, field),
    ...collectSecretsRecursively(field, depth + 1, visited),
  ]);
  return [...fieldSecrets, ...listBasicAuthSecrets(value)];
};

const listSecretsInField = (key: string, field: unknown): readonly string[] => {
  if (key === 'env') return asArray(field).flatMap(listSecretsInEnvVariable);
  if (key === 'args') return listSecretsInArguments(asArray(field).map(String));
  if (key === 'auth-provider') return listAuthProviderSecrets(field);
  const isScalar = typeof field === 'string' || typeof field === 'number';
  if (!isScalar || NON_SECRET_KEYS.test(key)) return [];
  const isSecret = FILE_PATH_KEYS.test(key) ? !LIKELY_FILE_PATH.test(String(field)) : SECRET_NAME.test(key);
  if (!isSecret) return [];
  const text = String(field);
  const secrets = [...listPrintableSecretForms(text)];
  if (BEARER_PREFIX.test(text)) secrets.push(text.replace(BEARER_PREFIX, '').trim());
  return secrets;
};

/** A token may be copied from a header together with `Bearer`. The bare token must be masked too. */
export const BEARER_PREFIX = /^\s*bearer\s+(?=\S)/i;

/** Checks one `{name, value}` entry of an exec plugin's `env` for a secret. */
const listSecretsInEnvVariable = (entry: unknown): readonly string[] => {
  if (typeof entry !== 'object' || entry === null || !('value' in entry)) return [];
  const [name, value] = ['name' in entry ? String(entry.name) : '', String(entry.value ?? '')];
  if (FILE_VARIABLE.test(name) && LIKELY_FILE_PATH.test(value)) return [];
  const isHarmless = HARMLESS_VARIABLE.test(name) || HARMLESS_VALUE.test(value) || isNonSecretUrlOrProxy(name, value);
  return SECRET_VARIABLE.test(name) || !isHarmless ? listPrintableSecretForms(value) : [];
};

/** A proxy address or URL is not masked as a whole. Any password in it is masked separately by `listUrlCredentials`. */
const isNonSecretUrlOrProxy = (name: string, value: string): boolean =>
  (/PROXY$/i.test(name) || /^https?:\/\/[^?#]*$/i.test(value)) &&
  (!value.includes('@') || listUrlCredentials(value).length > 0);

/** Finds secrets in an exec plugin's arguments, in both the `--client-secret=…` and `--client-secret …` forms. */
const listSecretsInArguments = (args: readonly string[]): readonly string[] => {
  const values: string[] = [];
  for (const [index, argument] of args.entries()) {
    const [name = '', ...valueParts] = argument.split('=');
    if (!name.startsWith('-') || !SECRET_NAME.test(name) || HARMLESS_ARGUMENT.test(name)) continue;
    values.push(valueParts.length > 0 ? valueParts.join('=') : (args[index + 1] ?? ''));
  }
  return values.flatMap(listPrintableSecretForms);
};

const listAuthProviderSecrets = (provider: unknown): readonly string[] => {
  const config = typeof provider === 'object' && provider !== null && 'config' in provider ? provider.config : null;
  if (typeof config !== 'object' || config === null) return [];
  const fields: readonly [string, unknown][] = Object.entries(config);
  return fields
    .filter(([key, value]) => !NON_SECRET_PROVIDER_KEYS.test(key) && typeof value !== 'object')
    .flatMap(([, value]) => listPrintableSecretForms(String(value)));
};

/** Returns the base64 `username:password` value that a Basic `Authorization` header would contain. */
const listBasicAuthSecrets = (value: object): readonly string[] => {
  const username = 'username' in value ? value.username : null;
  const password = 'password' in value ? value.password : null;
  if (typeof password !== 'string' && typeof password !== 'number') return [];
  return [Buffer.from(`${username ?? ''}:${password}`).toString('base64')];
};

/** A JWT, a private key or a long random string is treated as a credential wherever it appears. */
const looksLikeSecret = (text: string): boolean =>
  /^eyJ[\w-]+\.[\w-]+\./.test(text.trim()) ||
  /-----BEGIN [A-Z ]*PRIVATE KEY/.test(text) ||
  /^(?=.*\d)(?=.*[A-Z])[A-Za-z\d+/=]{24,}$/.test(text);

const listUrlCredentials = (text: string): readonly string[] => {
  if (!/^[a-z][a-z\d+.-]*:\/\/[^/]*@/i.test(text) || !URL.canParse(text)) return [];
  const { username, password } = new URL(text);
  if (password === '') return listPrintableSecretForms(username);
  return [password, tryDecodeUriComponent(password), `${username}:${password}`, encodeBasicAuth(username, password)];
};

const encodeBasicAuth = (username: string, password: string): string =>
  Buffer.from(`${tryDecodeUriComponent(username)}:${tryDecodeUriComponent(password)}`).toString('base64');

const tryDecodeUriComponent = (text: string): string => {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
};

/**
 * Lists the forms in which a secret could be printed: the secret itself and, for a PEM key, each line of its body. The
 * `BEGIN` and `END` lines are left out because all keys share them.
 */
const listPrintableSecretForms = (secret: string): readonly string[] => {
  const pem = secret.includes('-----BEGIN') ? secret : Buffer.from(secret, 'base64').toString('latin1');
  if (!pem.includes('-----BEGIN')) return [secret];
  const lines = pem.split(/\r?\n/).filter((line) => line !== '' && !line.startsWith('-----'));
  return secret === pem ? lines : [secret, ...lines];
};
