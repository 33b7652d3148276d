// Finds and reads the kubeconfig files.

import { existsSync, readFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { ok, problem, type Result } from '../util/units.ts';
import {
  createKubeconfigError,
  isEmptyKubeconfig,
  type KubeconfigDocument,
  type KubeconfigProblem,
  mergeKubeconfigDocuments,
  readKubeconfigDocument,
} from './document.ts';
import { classifyKubeconfigInput, decodeTextFile } from './text.ts';

export type ProcessEnvironment = Readonly<Record<string, string | undefined>>;

export interface KubeconfigSources {
  /**
   * The kubeconfig's path or content. If null, `$KUBECONFIG`, `~/.kube/config` and the pod's ServiceAccount are tried
   * in that order.
   */
  readonly kubeconfig: string | null;
  /** The context to use. If null, the kubeconfig's `current-context` is used. */
  readonly contextName: string | null;
  readonly env: ProcessEnvironment;
  /** The directory in which the ServiceAccount token is mounted. Only tests override it. */
  readonly serviceAccountDir?: string;
}

export interface FoundKubeconfig {
  readonly document: KubeconfigDocument;
  readonly sourceDescription: string;
}

type KubeconfigResult = Result<FoundKubeconfig, KubeconfigProblem>;

/**
 * The default kubeconfig path. This file was not provided for the release, so its only context is not used unless
 * `current-context` or the `context` input selects it.
 */
export const HOME_KUBECONFIG = '~/.kube/config';
const SERVICE_ACCOUNT_DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount';
const STORE_SECRET_ADVICE = 'Set the secret directly from the file: gh secret set KUBECONFIG < FILE';
const NOT_FOUND_MESSAGE =
  'No kubeconfig found. Set the `kubeconfig` input or $KUBECONFIG, or run inside the cluster. Unavailable secrets are empty: environment secrets need `environment:` in the job, and workflows from forks get no secrets';

/**
 * Searches for the kubeconfig in the same order as kubectl, with the in-cluster configuration of the runner's pod last.
 * Sources: `NewDefaultClientConfigLoadingRules` in loader.go and `ClientConfig` in merged_client_builder.go (client-go
 * v0.36.3, tools/clientcmd).
 *
 * Unlike kubectl, this does not fall back to the pod's cluster if the files in `$KUBECONFIG` are missing or empty. A
 * step that failed to write its kubeconfig would otherwise send the release to the wrong cluster.
 * `KUBECONFIG=/dev/null` selects the pod's cluster explicitly.
 */
export const findKubeconfig = (sources: KubeconfigSources): KubeconfigResult => {
  const kubeconfigVariable = (sources.env['KUBECONFIG'] ?? '').trim();
  if (sources.kubeconfig !== null) return readKubeconfigInput(sources.kubeconfig, 'the kubeconfig input', sources);
  if (kubeconfigVariable.replaceAll(delimiter, '') !== '')
    return readKubeconfigInput(kubeconfigVariable, '$KUBECONFIG', sources);
  const homeKubeconfig = readHomeKubeconfig(sources.env);
  if (homeKubeconfig !== null && !homeKubeconfig.ok) return homeKubeconfig;
  const hasContext =
    homeKubeconfig !== null && (sources.contextName ?? homeKubeconfig.value.document.currentContext) !== null;
  const inClusterKubeconfig = hasContext ? null : buildInClusterKubeconfig(sources);
  if (inClusterKubeconfig !== null) return ok(inClusterKubeconfig);
  return homeKubeconfig === null || isEmptyKubeconfig(homeKubeconfig.value.document)
    ? createKubeconfigError('kubeconfig-missing', formatKubeconfigNotFound(sources.env))
    : homeKubeconfig;
};

/**
 * Other actions read variables such as `KUBE_CONFIG`. Such a variable is only suggested and never used automatically,
 * because it may be for a different cluster.
 */
const formatKubeconfigNotFound = (environment: ProcessEnvironment): string => {
  const name = Object.keys(environment).find(
    (variableName) => /^(?:KUBE_CONFIG|KUBE_?CONFIG_[A-Z0-9_]{1,20})$/.test(variableName) && environment[variableName],
  );
  return name === undefined
    ? NOT_FOUND_MESSAGE
    : `No kubeconfig found. $${name} is set, but the action does not read it. Use \`kubeconfig: \${{ env.${name} }}\``;
};

/** Matches a value that is only a shell variable, such as `$NAME`. No shell expands it in a workflow input. */
const SHELL_VARIABLE = /^\$(?:\{(\w+)\}|(\w+))$/;

/**
 * Reads the kubeconfig from a value that is either its content or a list of paths. Errors never quote the value, even
 * if it looks like a path, because it may be a secret.
 */
const readKubeconfigInput = (input: string, origin: string, sources: KubeconfigSources): KubeconfigResult => {
  const [, bracedName, name = bracedName] = SHELL_VARIABLE.exec(input.trim()) ?? [];
  if (name !== undefined) {
    const value = sources.env[name];
    if (value) return readKubeconfigInput(value, `$${name}`, { ...sources, env: {} });
    return createKubeconfigError(
      'kubeconfig-missing',
      `The variable named in ${origin} is not set. Use \`\${{ secrets.NAME }}\``,
    );
  }
  const lines = parsePathPerLine(input, sources.env);
  if (lines !== null) return readKubeconfigFromPaths(lines.join(delimiter), origin, sources);
  const text = classifyKubeconfigInput(input);
  if (text.kind === 'damaged')
    return createKubeconfigError('kubeconfig-unreadable', `Cannot read ${origin}: ${text.why}. ${STORE_SECRET_ADVICE}`);
  if (text.kind === 'path') return readKubeconfigFromPaths(text.path, origin, sources);
  const document = readKubeconfigDocument(text.text, null, origin);
  return document.ok ? requireClusterInKubeconfig(document.value, origin) : document;
};

/**
 * Parses a list with one path per line, as is usual in workflow inputs. Returns null if the text is not such a list.
 */
const parsePathPerLine = (input: string, environment: ProcessEnvironment): readonly string[] | null => {
  const lines = input
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  const isList = lines.length > 1 && lines.every((line) => !/:(?:\s|$)|^[{#]/.test(line));
  return isList && lines.some((line) => /\w/.test(line) && existsSync(expandHomeAndVariables(line, environment)))
    ? lines
    : null;
};

const requireClusterInKubeconfig = (document: KubeconfigDocument, sourceDescription: string): KubeconfigResult => {
  if (document.clusters.length > 0) return ok({ document, sourceDescription });
  const why = isEmptyKubeconfig(document)
    ? '. If it is empty, check that it was written first and that its secret is set. Workflows from forks get no secrets'
    : '';
  return createKubeconfigError('kubeconfig-wrong-content', `No clusters are defined in ${sourceDescription}${why}`);
};

const readKubeconfigFromPaths = (input: string, origin: string, sources: KubeconfigSources): KubeconfigResult => {
  const singlePath = expandHomeAndVariables(input, sources.env);
  const paths = existsSync(singlePath) ? [singlePath] : input.split(delimiter).filter((path) => path.trim() !== '');
  if (paths.every((path) => path === devNull)) {
    const inClusterKubeconfig = buildInClusterKubeconfig(sources);
    return inClusterKubeconfig === null
      ? createKubeconfigError('kubeconfig-missing', NOT_FOUND_MESSAGE)
      : ok(inClusterKubeconfig);
  }
  const documents: KubeconfigDocument[] = [];
  for (const [index, path] of paths.entries()) {
    const where =
      paths.length === 1 ? `the file named in ${origin}` : `file ${index + 1} of ${paths.length} in ${origin}`;
    const document = readKubeconfigFile(expandHomeAndVariables(path.trim(), sources.env), where);
    if (document === null) continue;
    if (!document.ok) return document;
    documents.push(document.value);
  }
  if (documents.length > 0) return requireClusterInKubeconfig(mergeKubeconfigDocuments(documents), origin);
  const pathCountText = paths.length === 1 ? 'a path' : `${paths.length} paths`;
  const message = `Kubeconfig file not found. The value of ${origin} (${input.length} characters) was treated as ${pathCountText}`;
  if (/^(?:\$?\{*\s*secrets\.\w+\s*\}*|[A-Z][A-Z0-9_]*)$/.test(input))
    return createKubeconfigError(
      'kubeconfig-missing',
      `${message}. If it is a secret name, use \`\${{ secrets.NAME }}\``,
    );
  if (origin === '$KUBECONFIG' && /^\/[\w./-]+$/.test(input))
    return createKubeconfigError(
      'kubeconfig-missing',
      `${message}. Check that the login step writes it in this run, and not inside a container`,
    );
  return createKubeconfigError(
    'kubeconfig-missing',
    `${message}. Check the path, or pass the content. ${STORE_SECRET_ADVICE}`,
  );
};

/**
 * Reads and parses a kubeconfig file. Returns null if the file does not exist, which is allowed in a list of paths. Any
 * other read error is reported (client-go v0.36.3, loader.go, `Load`).
 */
const readKubeconfigFile = (path: string, where: string): Result<KubeconfigDocument, KubeconfigProblem> | null => {
  const bytes = readFileOrErrorCode(path);
  if (!bytes.ok) {
    const isMissing = bytes.problem === 'ENOENT' || bytes.problem === 'ENOTDIR';
    return isMissing ? null : createKubeconfigError('kubeconfig-unreadable', `Cannot read ${where} (${bytes.problem})`);
  }
  const text = classifyKubeconfigInput(decodeTextFile(bytes.value) ?? bytes.value.toString('utf8'));
  if (text.kind === 'damaged')
    return createKubeconfigError('kubeconfig-unreadable', `Cannot read ${where}: ${text.why}`);
  return readKubeconfigDocument(text.kind === 'path' ? text.path : text.text, dirname(resolve(path)), where);
};

/** Returns the file's bytes, or else the error code. Node's error message is not used because it quotes the path. */
const readFileOrErrorCode = (path: string): Result<Buffer, string> => {
  try {
    return ok(readFileSync(path));
  } catch (error) {
    return problem(error instanceof Error && 'code' in error ? String(error.code) : 'unknown');
  }
};

/**
 * Windows has three candidate home directories, and the first that has a kubeconfig is used (client-go v0.36.3,
 * util/homedir/homedir.go).
 */
const listHomeDirectories = ({ HOME, HOMEDRIVE, HOMEPATH, USERPROFILE }: ProcessEnvironment): readonly string[] =>
  [HOME, HOMEDRIVE && HOMEPATH ? HOMEDRIVE + HOMEPATH : '', USERPROFILE].filter(
    (home) => home !== undefined && home !== '',
  ) as string[];

/** Expands a leading `~` or variable in a path, because no shell expands the values in a workflow's `with` or `env`. */
const expandHomeAndVariables = (path: string, environment: ProcessEnvironment): string => {
  const rest = /^(?:~|\$HOME|\$\{HOME\})[\\/](.*)$/.exec(path)?.[1];
  if (rest === undefined)
    return path.replace(
      /^\$(?:\{(\w+)\}|(\w+))(?=[\\/])/,
      (match, bracedName?: string, name?: string) => environment[bracedName ?? name ?? ''] || match,
    );
  const paths = listHomeDirectories(environment).map((home) => join(home, rest));
  return paths.find((candidate) => existsSync(candidate)) ?? paths[0] ?? path;
};

/**
 * Returns null if there is no `~/.kube/config`. A directory that this user cannot enter counts as missing, because no
 * step of the job can have written to it.
 */
const readHomeKubeconfig = (environment: ProcessEnvironment): KubeconfigResult | null => {
  const path = listHomeDirectories(environment)
    .map((home) => join(home, '.kube', 'config'))
    .find((candidate) => existsSync(candidate));
  const document = path === undefined ? null : readKubeconfigFile(path, HOME_KUBECONFIG);
  if (document === null || !document.ok) return document;
  return ok({ document: document.value, sourceDescription: HOME_KUBECONFIG });
};

const buildInClusterKubeconfig = ({
  env,
  serviceAccountDir = SERVICE_ACCOUNT_DIRECTORY,
}: KubeconfigSources): FoundKubeconfig | null => {
  const host = env['KUBERNETES_SERVICE_HOST'];
  const port = env['KUBERNETES_SERVICE_PORT'] ?? '443';
  if (host === undefined || host === '' || !existsSync(`${serviceAccountDir}/token`)) return null;
  const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
  const bytes = readFileOrErrorCode(`${serviceAccountDir}/namespace`);
  const namespace = bytes.ok ? bytes.value.toString('utf8').trim() : '';
  const name = 'in-cluster';
  const document = {
    clusters: [{ name, cluster: { server, 'certificate-authority': `${serviceAccountDir}/ca.crt` } }],
    users: [{ name, user: { tokenFile: `${serviceAccountDir}/token` } }],
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    currentContext: name,
  };
  return { document, sourceDescription: "the runner pod's ServiceAccount" };
};
