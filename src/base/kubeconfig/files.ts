// Finds and reads the kubeconfig files.

import { existsSync, readFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { decodeText } from '../util/decode-text.ts';
import { ok, problem, type Result } from '../util/units.ts';
import {
  createKubeconfigError,
  createKubeconfigFormError,
  isEmptyKubeconfig,
  type KubeconfigDocument,
  type KubeconfigProblem,
  mergeKubeconfigDocuments,
  readKubeconfigDocument,
} from './document.ts';
import { classifyKubeconfigInput } from './text.ts';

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
const INPUT_ORIGIN = 'the kubeconfig input';
const VARIABLE_ORIGIN = '$KUBECONFIG';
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
  if (sources.kubeconfig !== null) return readKubeconfigInput(sources.kubeconfig, sources);
  if (kubeconfigVariable.replaceAll(delimiter, '') !== '') return readKubeconfigVariable(kubeconfigVariable, sources);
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

/** Errors never quote the input, even if it looks like a path, because it may be a secret. */
const readKubeconfigInput = (input: string, sources: KubeconfigSources): KubeconfigResult => {
  const text = classifyKubeconfigInput(input);
  if (text.kind === 'damaged')
    return createKubeconfigFormError('kubeconfig-unreadable', `Cannot read ${INPUT_ORIGIN}: ${text.why}`);
  if (text.kind === 'path') return readKubeconfigFromPaths([text.path], INPUT_ORIGIN, sources);
  const document = readKubeconfigDocument(text.text, null, INPUT_ORIGIN);
  return document.ok ? requireClusterInKubeconfig(document.value, INPUT_ORIGIN) : document;
};

const readKubeconfigVariable = (value: string, sources: KubeconfigSources): KubeconfigResult => {
  const paths = value.split(delimiter).filter((path) => path.trim() !== '');
  if (classifyKubeconfigInput(value).kind === 'path') return readKubeconfigFromPaths(paths, VARIABLE_ORIGIN, sources);
  return problem({
    rule: 'kubeconfig-unreadable',
    message: `${VARIABLE_ORIGIN} is not a path, or paths with \`${delimiter}\` between them`,
    advice: `Write the kubeconfig to a file, or pass its content as the input: \`kubeconfig: \${{ secrets.KUBECONFIG }}\``,
  });
};

const requireClusterInKubeconfig = (document: KubeconfigDocument, sourceDescription: string): KubeconfigResult => {
  if (document.clusters.length > 0) return ok({ document, sourceDescription });
  const why = isEmptyKubeconfig(document)
    ? '. If it is empty, check that it was written first and that its secret is set. Workflows from forks get no secrets'
    : '';
  return createKubeconfigFormError('kubeconfig-wrong-content', `No clusters are defined in ${sourceDescription}${why}`);
};

const readKubeconfigFromPaths = (
  paths: readonly string[],
  origin: string,
  sources: KubeconfigSources,
): KubeconfigResult => {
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
    const document = readKubeconfigFile(expandHome(path.trim(), sources.env), where);
    if (document === null) continue;
    if (!document.ok) return document;
    documents.push(document.value);
  }
  if (documents.length > 0) return requireClusterInKubeconfig(mergeKubeconfigDocuments(documents), origin);
  const value = paths.join(delimiter);
  const pathCountText = paths.length === 1 ? 'a path' : `${paths.length} paths`;
  const message = `Kubeconfig file not found. The value of ${origin} (${value.length} characters) was treated as ${pathCountText}`;
  const hint = suggestFixForMissingFile(value, origin);
  return hint === null
    ? createKubeconfigFormError('kubeconfig-missing', `${message}. Check the path`)
    : createKubeconfigError('kubeconfig-missing', `${message}. ${hint}`);
};

const suggestFixForMissingFile = (value: string, origin: string): string | null => {
  if (/^(?:\$?\{*\s*secrets\.\w+\s*\}*|[A-Z][A-Z0-9_]*)$/.test(value))
    return `If it is a secret name, use \`\${{ secrets.NAME }}\``;
  if (/\$\{?\w/.test(value))
    return `Variables are not expanded here. Use \`~\` for the home folder, or an expression such as \`\${{ secrets.NAME }}\`, \`\${{ env.NAME }}\` or \`\${{ github.workspace }}\``;
  if (origin === INPUT_ORIGIN && /[^:]{2}[:;]/.test(value)) return 'To merge several files, list them in $KUBECONFIG';
  return origin === VARIABLE_ORIGIN && /^\/[\w./-]+$/.test(value)
    ? 'Check that the login step writes it in this run, and not inside a container'
    : null;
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
  const text = decodeText(bytes.value);
  return text.ok
    ? readKubeconfigDocument(text.value, dirname(resolve(path)), where)
    : createKubeconfigFormError('kubeconfig-unreadable', `Cannot read ${where}: it ${text.problem}`);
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

/** Expands a leading `~` in a path, because no shell expands the values in a workflow's `with` or `env`. */
const expandHome = (path: string, environment: ProcessEnvironment): string => {
  const rest = /^~[\\/](.*)$/.exec(path)?.[1];
  if (rest === undefined) return path;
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
