import { listOf } from '../../util/shape.ts';

/** Deeper than any kubeconfig. */
const DEEPEST = 20;
const SECRET_NAME = /token|secret|passw|passphrase|key-data|credential/i;
/** Field names in the output of other tools. */
const NAMES_ONLY = /^(?:token-key|expiry-key)$/;
const FILES = /^(?:tokenFile|token-file|client-key)$/;
const PATH = /^(?:\/[^/]|[.~$]|[a-z]:[\\/]|.{0,19}$)/i;
/**
 * Masking `true`, `default` or a project name would garble every report, and the API server's 403 responses name the
 * role or client.
 */
const HARMLESS_VARIABLE =
  /PROFILE|REGION|ENDPOINTS|CLUSTER|PROJECT|ROLE|(?:CLIENT|TENANT|ACCOUNT|SUBSCRIPTION)_ID$|(?:^|_)(?:PATH|HOME|DEBUG)$/i;
const HARMLESS_VALUE = /^(?:[a-z-]{0,20}(?:-\d{1,3})?|.{0,2})$/i;
const SECRET_VARIABLE = /SECRET|TOKEN|PASS|KEY(?!CLOAK)|CREDENTIAL|AUTH(?!ORITY|_(?:ROLE|PATH|METHOD|TYPE|MODE)$)|PWD/i;
const FILE_VARIABLE = /_(?:FILE|PATH|DIR)$/i;
/** `--token-cache-dir`, `--client-secret-file`: no secrets themselves. */
const HARMLESS_ARGUMENT = /cache|file|path|dir|type|url/i;
/** Fields of an `auth-provider` that identify the issuer, not the user. */
const PROVIDER_FACTS =
  /^(?:client-id|idp-issuer-url|idp-certificate-authority.*|(?:extra-)?scopes|expir.*|apiserver-id|tenant-id|environment|config-mode|cmd-.*|.*-key)$/;

/**
 * Every credential in a kubeconfig or part of one, in each form in which it could be printed. Includes misplaced ones,
 * such as a token in `tokenFile` or a key in `client-key`.
 */
export const credentialsIn = (value: unknown): readonly string[] => inValue(value, 0, new Set());

/** `seen`: aliases of YAML may lead back. */
const inValue = (value: unknown, depth: number, seen: Set<object>): readonly string[] => {
  if (typeof value === 'string') return looksSecret(value) ? formsOf(value) : urlPassword(value);
  if (typeof value !== 'object' || value === null || depth > DEEPEST || seen.has(value)) return [];
  seen.add(value);
  const own = Object.entries(value).flatMap(([key, field]: [string, unknown]) => [
    ...named(key, field),
    ...inValue(field, depth + 1, seen),
  ]);
  return [...own, ...basicOf(value)];
};

const named = (key: string, field: unknown): readonly string[] => {
  if (key === 'env') return listOf(field).flatMap(variable);
  if (key === 'args') return argumentsOf(listOf(field).map(String));
  if (key === 'auth-provider') return providerSettings(field);
  const isScalar = typeof field === 'string' || typeof field === 'number';
  if (!isScalar || NAMES_ONLY.test(key)) return [];
  const isSecret = FILES.test(key) ? !PATH.test(String(field)) : SECRET_NAME.test(key);
  if (!isSecret) return [];
  const text = String(field);
  return [...formsOf(text), ...(BEARER.test(text) ? [withoutBearer(text)] : [])];
};

const BEARER = /^\s*bearer\s+(?=\S)/i;

/** The token that is sent, and so the one to hide. */
export const withoutBearer = (token: string): string => token.replace(BEARER, '').trim();

/** `{name, value}` of an exec plugin. */
const variable = (entry: unknown): readonly string[] => {
  if (typeof entry !== 'object' || entry === null || !('value' in entry)) return [];
  const [name, value] = ['name' in entry ? String(entry.name) : '', String(entry.value ?? '')];
  if (FILE_VARIABLE.test(name) && PATH.test(value)) return [];
  const isHarmless = HARMLESS_VARIABLE.test(name) || HARMLESS_VALUE.test(value) || isAddress(name, value);
  return SECRET_VARIABLE.test(name) || !isHarmless ? formsOf(value) : [];
};

/** Only the password in it is one, and that is found by itself. */
const isAddress = (name: string, value: string): boolean =>
  (/PROXY$/i.test(name) || /^https?:\/\/[^?#]*$/i.test(value)) &&
  (!value.includes('@') || urlPassword(value).length > 0);

/** `--client-secret=…` and `--client-secret …` of an exec plugin. */
const argumentsOf = (all: readonly string[]): readonly string[] =>
  all.flatMap((argument, index) => {
    const [name = '', ...value] = argument.split('=');
    if (!name.startsWith('-') || !SECRET_NAME.test(name) || HARMLESS_ARGUMENT.test(name)) return [];
    return value.length > 0 ? formsOf(value.join('=')) : formsOf(all[index + 1] ?? '');
  });

const providerSettings = (provider: unknown): readonly string[] => {
  const config = typeof provider === 'object' && provider !== null && 'config' in provider ? provider.config : null;
  if (typeof config !== 'object' || config === null) return [];
  return Object.entries(config).flatMap(([key, value]: [string, unknown]) =>
    PROVIDER_FACTS.test(key) || typeof value === 'object' ? [] : formsOf(String(value)),
  );
};

/** What a user and a password become in a header. */
const basicOf = (value: object): readonly string[] => {
  const username = 'username' in value ? value.username : null;
  const password = 'password' in value ? value.password : null;
  if (typeof password !== 'string' && typeof password !== 'number') return [];
  return [Buffer.from(`${username ?? ''}:${password}`).toString('base64')];
};

/** A JWT, private key or long random string is a credential wherever it appears. */
const looksSecret = (text: string): boolean =>
  /^eyJ[\w-]+\.[\w-]+\./.test(text.trim()) ||
  /-----BEGIN [A-Z ]*PRIVATE KEY/.test(text) ||
  /^(?=.*\d)(?=.*[A-Z])[A-Za-z\d+/=]{24,}$/.test(text);

const urlPassword = (text: string): readonly string[] => {
  if (!/^[a-z][a-z\d+.-]*:\/\/[^/]*@/i.test(text) || !URL.canParse(text)) return [];
  const { username, password } = new URL(text);
  if (password === '') return formsOf(username);
  return [password, decodedOr(password), `${username}:${password}`, basicHeader(username, password)];
};

const basicHeader = (username: string, password: string): string =>
  Buffer.from(`${decodedOr(username)}:${decodedOr(password)}`).toString('base64');

const decodedOr = (text: string): string => {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
};

/** As it stands, and the key as PEM, without the marks at both ends, which every key shares. */
const formsOf = (secret: string): readonly string[] => {
  const pem = secret.includes('-----BEGIN') ? secret : Buffer.from(secret, 'base64').toString('latin1');
  if (!pem.includes('-----BEGIN')) return [secret];
  const lines = pem.split(/\r?\n/).filter((line) => line !== '' && !line.startsWith('-----'));
  return secret === pem ? lines : [secret, ...lines];
};
