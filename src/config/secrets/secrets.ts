import { RECEIVER_INPUTS, type ReceiverInput } from '../inputs/receiver-inputs.ts';
import { headerLines } from '../providers/prometheus-headers.ts';
import {
  assignedIn,
  CERTIFICATE,
  credentialsIn,
  isCredentialName,
  pairSecrets,
  randomIn,
} from '../text/credentials.ts';
import { unquoted } from '../text/quotes.ts';
import { isPlainKubeconfig, kubeconfigSecrets } from './kubeconfig-secrets.ts';

const SHORTEST = 3;

type Inputs = Readonly<Record<string, string>>;

/** A tenant ID often equals a team, namespace or Deployment name, and those appear in every report. */
const TENANT = /^\s*(?:X-Scope-OrgID|THANOS-TENANT)\s*:\s*[\w.|-]+\s*$/i;

/** The header value, or the likely value in a line such as `-H 'Name: value'`, `Name=value` or JSON. */
const headerSecrets = (line: string): readonly string[] => {
  if (TENANT.test(line) && randomIn(line).length === 0) return [];
  const colon = line.indexOf(':');
  const value = line.slice(colon + 1).trim();
  const [scheme = '', ...credentials] = value.split(/\s+/);
  const secret = credentials.join(' ');
  const pair = scheme.toLowerCase() === 'basic' ? Buffer.from(secret, 'base64').toString('utf8') : '';
  return [value, secret, pair, pair.slice(pair.indexOf(':') + 1), ...bare(line)];
};

const MARKS = /[\s"'`,;{}[\]\\]+/;
const LEAST_BARE = 8;

/** The words of a line without what people and shells put around them. Names of headers have no digit. */
const bare = (line: string): readonly string[] =>
  line
    .split(MARKS)
    .flatMap((word) => [word, word.slice(word.search(/[:=]/) + 1)])
    .filter((word) => word.length >= LEAST_BARE && /\d/.test(word) && !word.endsWith(':'));

/** Up to the last `@`: a password may hold one, and more that ends a host. */
const addressSecrets = (text: string): readonly string[] => {
  const at = text.lastIndexOf('@');
  const pair = text.slice(0, Math.max(0, at)).replace(/^\s*(?:[a-z][a-z0-9+.-]*:\/+|https?:|\/+)/i, '');
  const query = new URLSearchParams(/\?([^#]*)/.exec(text)?.[1] ?? '');
  const tokens = [...query].filter(([name]) => isCredentialName(name)).map(([, value]) => value);
  return [...(pair === '' ? [] : pairSecrets(pair)), ...tokens, ...tokens.map(encodeURIComponent)];
};

/** Certificates are public. Anything else that was put there may be a key. */
const certificateSecrets = (text: string): readonly string[] =>
  text
    .replace(CERTIFICATE, '')
    .split(/[\r\n]+|(?:\\[rn])+/)
    .filter((line) => !line.includes('-----') && !line.trimStart().startsWith('#') && line.length >= LEAST_BARE);

/** The key of a webhook is what looks random in it: its other words, such as `checkout`, are in every report. */
const receiverSecrets = ({ form }: ReceiverInput, text: string): readonly string[] => {
  if (form === 'headers') return headerLines(text).flatMap((one) => headerSecrets(one.text));
  const whole = unquoted(text.trim()).replace(/^bearer\s+/i, '');
  const keys = whole.split(/[/?&=]/).flatMap(randomIn);
  return [...(whole.length < LEAST_BARE ? [] : [whole]), ...keys, ...addressSecrets(whole), ...credentialsIn(text)];
};

/** The inputs that hold credentials, with the secret parts of each. */
const SECRETS_OF: Readonly<Record<string, (text: string) => readonly string[]>> = {
  ...Object.fromEntries(
    RECEIVER_INPUTS.filter(({ secret }) => secret).map((one) => [
      one.name,
      (text: string) => receiverSecrets(one, text),
    ]),
  ),
  'github-token': (text) => [text, ...text.split(/\s+/)],
  kubeconfig: kubeconfigSecrets,
  'prometheus-headers': (text) => headerLines(text).flatMap((one) => headerSecrets(one.text)),
  prometheus: (text) => [...addressSecrets(text), ...credentialsIn(text), ...assignedIn(text)],
  'prometheus-ca': certificateSecrets,
  'store-headers': (text) => headerLines(text).flatMap((one) => headerSecrets(one.text)),
  'store-url': (text) => [...addressSecrets(text), ...credentialsIn(text), ...assignedIn(text)],
  'store-ca': certificateSecrets,
  'web-headers': (text) => headerLines(text).flatMap((one) => headerSecrets(one.text)),
  'load-headers': (text) => headerLines(text).flatMap((one) => headerSecrets(one.text)),
  'load-url': (text) => [...addressSecrets(text), ...credentialsIn(text)],
  'web-ca': certificateSecrets,
};
/** Here `secret="abc"` is PromQL, and `token=abc` an image. */
const WITH_ASSIGNMENTS = ['image', 'metrics'];

/**
 * Every value that must be masked before anything is printed, also where it was put into the wrong input. A text of several
 * lines is given line by line, as the runner masks. Of a kubeconfig only the credentials: masking `kind: Config` would tear
 * holes into every report. Values under three characters are left out for the same reason.
 */
export const secretsOf = (inputs: Inputs): readonly string[] => {
  const all = Object.entries(inputs).flatMap(([name, text]) => (SECRETS_OF[name] ?? otherwise(name))(text));
  const lines = all.flatMap((secret) => secret.split(/\r?\n/)).map((line) => line.trim());
  return [...new Set(lines.filter((line) => line.length >= SHORTEST))];
};

/**
 * Secrets whose substrings are masked too. A one-line kubeconfig and a webhook URL are only masked whole, because they
 * contain public names; their credentials are listed separately.
 */
export const inPieces = (secrets: readonly string[]): readonly string[] =>
  secrets.filter((secret) => !/^(?:\{|https?:\/\/)/.test(secret) && !isPlainKubeconfig(secret));

const otherwise =
  (name: string) =>
  (text: string): readonly string[] => [
    ...credentialsIn(text),
    ...(WITH_ASSIGNMENTS.includes(name) ? [] : assignedIn(text)),
  ];
