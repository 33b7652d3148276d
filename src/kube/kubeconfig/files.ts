// Finds and reads the kubeconfig files.

import { existsSync, readFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { ok, type Result } from '../../util/units.ts';
import {
  invalid,
  isEmptyDocument,
  type KubeconfigDocument,
  mergedDocuments,
  type Problem,
  readKubeconfigDocument,
} from './document.ts';
import { decodedText, kubeconfigText } from './text.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Sources {
  /** Path or content; null: `$KUBECONFIG`, then `~/.kube/config`, then the pod's service account. */
  readonly kubeconfig: string | null;
  /** null: the file's current context. */
  readonly context: string | null;
  readonly environment: Environment;
  /** Where the kubelet mounts it, unless a test says otherwise. */
  readonly serviceAccount?: string;
}

export interface FoundKubeconfig {
  readonly document: KubeconfigDocument;
  /** For the log: which of the sources it was. */
  readonly origin: string;
}

type Found = Result<FoundKubeconfig, Problem>;

/** Where a kubeconfig lies that was not made for this release. */
export const HOME_CONFIG = '~/.kube/config';
const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
const HOW_TO_STORE = 'Set the secret directly from the file: gh secret set KUBECONFIG < FILE';
const NONE =
  'No kubeconfig found. Set the `kubeconfig` input or $KUBECONFIG, or run inside the cluster. Unavailable secrets are empty: environment secrets need `environment:` in the job, and workflows from forks get no secrets';

/**
 * The order of kubectl: client-go v0.36.3, tools/clientcmd/loader.go, `NewDefaultClientConfigLoadingRules`, and
 * merged_client_builder.go, `ClientConfig`. The pod's own cluster comes last, and only where nothing names another: unlike
 * kubectl, which goes there too when the files of `$KUBECONFIG` are missing or empty. A step that did not write its file
 * must not make a release go elsewhere. `KUBECONFIG=/dev/null` asks for it.
 */
export const findKubeconfig = (sources: Sources): Found => {
  const listed = (sources.environment['KUBECONFIG'] ?? '').trim();
  if (sources.kubeconfig !== null) return fromGiven(sources.kubeconfig, 'the kubeconfig input', sources);
  if (listed.replaceAll(delimiter, '') !== '') return fromGiven(listed, '$KUBECONFIG', sources);
  const home = fromHome(sources.environment);
  if (home !== null && !home.ok) return home;
  const namesContext = home !== null && (sources.context ?? home.value.document.currentContext) !== null;
  const inCluster = namesContext ? null : fromServiceAccount(sources);
  if (inCluster !== null) return ok(inCluster);
  return home === null || isEmptyDocument(home.value.document)
    ? invalid('kubeconfig-missing', noneIn(sources.environment))
    : home;
};

/** Other actions read variables of their own. None is taken unasked: it may be that of another cluster. */
const noneIn = (environment: Environment): string => {
  const name = Object.keys(environment).find(
    (one) => /^(?:KUBE_CONFIG|KUBE_?CONFIG_[A-Z0-9_]{1,20})$/.test(one) && environment[one],
  );
  return name === undefined
    ? NONE
    : `No kubeconfig found. $${name} is set, but the action does not read it. Use \`kubeconfig: \${{ env.${name} }}\``;
};

/** A variable alone, which no shell fills in here. */
const VARIABLE = /^\$(?:\{(\w+)\}|(\w+))$/;

/** Nothing of what was given is quoted, not even as a path: people put the secret there in every form. */
const fromGiven = (given: string, origin: string, sources: Sources): Found => {
  const [, inBraces, name = inBraces] = VARIABLE.exec(given.trim()) ?? [];
  const value = name === undefined ? undefined : sources.environment[name];
  if (name !== undefined && value) return fromGiven(value, `$${name}`, { ...sources, environment: {} });
  if (name !== undefined)
    return invalid('kubeconfig-missing', `The variable named in ${origin} is not set. Use \`\${{ secrets.NAME }}\``);
  const lines = pathsOnLines(given, sources.environment);
  if (lines !== null) return fromPaths(lines.join(delimiter), origin, sources);
  const text = kubeconfigText(given);
  if (text.kind === 'damaged')
    return invalid('kubeconfig-unreadable', `Cannot read ${origin}: ${text.why}. ${HOW_TO_STORE}`);
  if (text.kind === 'path') return fromPaths(text.path, origin, sources);
  const document = readKubeconfigDocument(text.text, null, origin);
  return document.ok ? named(document.value, origin) : document;
};

/** A path on each line, as lists are written in a workflow. null: the lines are something else. */
const pathsOnLines = (given: string, environment: Environment): readonly string[] | null => {
  const lines = given
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  const isList = lines.length > 1 && lines.every((line) => !/:(?:\s|$)|^[{#]/.test(line));
  return isList && lines.some((line) => /\w/.test(line) && existsSync(expanded(line, environment))) ? lines : null;
};

const named = (document: KubeconfigDocument, origin: string): Found => {
  if (document.clusters.length > 0) return ok({ document, origin });
  const why = isEmptyDocument(document)
    ? '. If it is empty, check that an earlier step wrote it and that its secret is set. Workflows from forks get no secrets'
    : '';
  return invalid('kubeconfig-wrong-content', `No clusters are defined in ${origin}${why}`);
};

const fromPaths = (given: string, origin: string, sources: Sources): Found => {
  const whole = expanded(given, sources.environment);
  const paths = existsSync(whole) ? [whole] : given.split(delimiter).filter((path) => path.trim() !== '');
  if (paths.every((path) => path === devNull)) {
    const inCluster = fromServiceAccount(sources);
    return inCluster === null ? invalid('kubeconfig-missing', NONE) : ok(inCluster);
  }
  const documents: KubeconfigDocument[] = [];
  for (const [index, path] of paths.entries()) {
    const where =
      paths.length === 1 ? `the file named in ${origin}` : `file ${index + 1} of ${paths.length} in ${origin}`;
    const document = readFile(expanded(path.trim(), sources.environment), where);
    if (document === null) continue;
    if (!document.ok) return document;
    documents.push(document.value);
  }
  if (documents.length > 0) return named(mergedDocuments(documents), origin);
  const what = paths.length === 1 ? 'a path' : `${paths.length} paths`;
  const message = `Kubeconfig file not found. The value of ${origin} (${given.length} characters) was treated as ${what}`;
  if (/^(?:\$?\{*\s*secrets\.\w+\s*\}*|[A-Z][A-Z0-9_]*)$/.test(given))
    return invalid('kubeconfig-missing', `${message}. If it is a secret name, use \`\${{ secrets.NAME }}\``);
  if (origin === '$KUBECONFIG' && /^\/[\w./-]+$/.test(given))
    return invalid(
      'kubeconfig-missing',
      `${message}. Check that the login step writes it in this job, and not inside a container`,
    );
  return invalid('kubeconfig-missing', `${message}. Check the path, or pass the content. ${HOW_TO_STORE}`);
};

/** null: it is not there, which is no mistake in a list. Any other reason is: client-go v0.36.3, loader.go, `Load`. */
const readFile = (path: string, where: string): Result<KubeconfigDocument, Problem> | null => {
  const bytes = readBytes(path);
  if (bytes === null) return null;
  if (typeof bytes === 'string') return invalid('kubeconfig-unreadable', `Cannot read ${where} (${bytes})`);
  const text = kubeconfigText(decodedText(bytes) ?? bytes.toString('utf8'));
  if (text.kind === 'damaged') return invalid('kubeconfig-unreadable', `Cannot read ${where}: ${text.why}`);
  return readKubeconfigDocument(text.kind === 'path' ? text.path : text.text, dirname(resolve(path)), where);
};

/** Node's words quote the path: the code has to do. */
const readBytes = (path: string): Buffer | string | null => {
  try {
    return readFileSync(path);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown';
    return code === 'ENOENT' || code === 'ENOTDIR' ? null : code;
  }
};

/** client-go v0.36.3, util/homedir/homedir.go: Windows has three, and the first with a kubeconfig counts. */
const homesOf = ({ HOME, HOMEDRIVE, HOMEPATH, USERPROFILE }: Environment): readonly string[] =>
  [HOME, HOMEDRIVE && HOMEPATH ? HOMEDRIVE + HOMEPATH : '', USERPROFILE].filter(
    (home) => home !== undefined && home !== '',
  ) as string[];

/** No shell expands what stands in a workflow's `with` or `env`. */
const expanded = (path: string, environment: Environment): string => {
  const rest = /^(?:~|\$HOME|\$\{HOME\})[\\/](.*)$/.exec(path)?.[1];
  if (rest === undefined)
    return path.replace(
      /^\$(?:\{(\w+)\}|(\w+))(?=[\\/])/,
      (all, inBraces?: string, name?: string) => environment[inBraces ?? name ?? ''] || all,
    );
  const paths = homesOf(environment).map((home) => join(home, rest));
  return paths.find((one) => existsSync(one)) ?? paths[0] ?? path;
};

/** null: there is none, or in a folder that this user cannot enter and no step of the job has written to. */
const fromHome = (environment: Environment): Found | null => {
  const path = homesOf(environment)
    .map((home) => join(home, '.kube', 'config'))
    .find((one) => existsSync(one));
  const document = path === undefined ? null : readFile(path, HOME_CONFIG);
  if (document === null || !document.ok) return document;
  return ok({ document: document.value, origin: HOME_CONFIG });
};

const fromServiceAccount = ({ environment, serviceAccount = SERVICE_ACCOUNT }: Sources): FoundKubeconfig | null => {
  const host = environment['KUBERNETES_SERVICE_HOST'];
  const port = environment['KUBERNETES_SERVICE_PORT'] ?? '443';
  if (host === undefined || host === '' || !existsSync(`${serviceAccount}/token`)) return null;
  const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
  const bytes = readBytes(`${serviceAccount}/namespace`);
  const namespace = bytes instanceof Buffer ? bytes.toString('utf8').trim() : '';
  const name = 'in-cluster';
  const document = {
    clusters: [{ name, cluster: { server, 'certificate-authority': `${serviceAccount}/ca.crt` } }],
    users: [{ name, user: { tokenFile: `${serviceAccount}/token` } }],
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    currentContext: name,
  };
  return { document, origin: "the runner pod's ServiceAccount" };
};
