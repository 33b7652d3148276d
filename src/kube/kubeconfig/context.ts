// Selects the context, with its cluster and user.

import { isDeepStrictEqual } from 'node:util';
import { type Finding, finding } from '../../findings/finding.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { type Fields, fields, invalid, type KubeconfigDocument, type Problem, textOf } from './document.ts';

export interface ChosenContext {
  readonly name: string;
  readonly cluster: Fields;
  readonly user: Fields;
  readonly namespace: string;
  readonly server: URL;
  /** Of what is in the kubeconfig, and is passed over. */
  readonly warnings: readonly Finding[];
}

const MOST_NAMES = 20;
/** `arn:aws:eks:…:cluster/x`, `default/api-x:6443/kube:admin`, `admin@x`: a longer or stranger one may be anything. */
const USUAL_NAME = /^[\w.:/@+ -]{1,200}$/;

/** `base64` of GNU coreutils wraps after 76 characters, and `echo NAME=… >> $GITHUB_ENV` keeps one line. */
const NO_CONTEXT =
  'the kubeconfig has no context: it may have been cut off, or written only in part; in base64, all lines are needed, or the one that `base64 -w0` prints';

/** kubectl writes the keys in their alphabetical order, so a first line of base64 ends before `server` and `name`. */
const endsInItsCluster = ({ clusters, contexts, users }: KubeconfigDocument): boolean =>
  contexts.length + users.length === 0 && !clusters.some((entry) => 'server' in fields(entry['cluster']));

/** The context that was asked for, or the current one, with all that it leads to. */
export const chooseContext = (document: KubeconfigDocument, wanted: string | null): Result<ChosenContext, Problem> => {
  const name = wanted ?? document.currentContext ?? (isNameless(document) ? '' : null);
  const known = knownNames(document);
  if ((name === null && !document.contexts.some(isWhole)) || endsInItsCluster(document))
    return invalid('kubeconfig-no-context', NO_CONTEXT);
  if (name === null) {
    return invalid(
      'kubeconfig-no-context',
      `the kubeconfig has no current context: set the input context to one of: ${known}`,
    );
  }
  const entry = name === '' && isNameless(document) ? {} : named(document.contexts, name);
  if (entry === undefined) {
    const which = wanted === null ? 'the current context that it names' : `context${shown(wanted)}`;
    const advice = 'Set `context` to the one that is meant; if none is, this is the kubeconfig of another cluster';
    const message = `the kubeconfig does not have ${which}; it has: ${known}`;
    return problem({ rule: 'kubeconfig-unknown-context', message, ...(document.contexts.some(isWhole) && { advice }) });
  }
  const context = fields(entry['context']);
  const found = { cluster: textOf(context['cluster']), user: textOf(context['user']) };
  const cluster = named(document.clusters, found.cluster);
  const user = named(document.users, found.user);
  const where = `context${shown(name)}`;
  if (cluster === undefined) return notThere(where, 'cluster', found.cluster);
  if (user === undefined && found.user !== '') return notThere(where, 'user', found.user);
  const server = serverOf(fields(cluster['cluster']), where);
  if (!server.ok) return server;
  return ok({
    name,
    cluster: fields(cluster['cluster']),
    user: fields(user?.['user']),
    namespace: textOf(context['namespace']) || 'default',
    server: server.value,
    warnings: [
      ...hiding(document.clusters, cluster, 'cluster'),
      ...hiding(document.users, user, 'user'),
      ...(user === undefined && document.users.length > 0
        ? [
            finding(
              'kubeconfig-no-user',
              'kubeconfig',
              `${where} of the kubeconfig names no user, so no credentials are sent`,
              'set its `user`',
            ),
          ]
        : []),
    ],
  });
};

/** kubeadm and k3s give every cluster the same names: https://github.com/kubernetes/kubectl/issues/795 */
const hiding = (list: readonly Fields[], first: Fields | undefined, what: string): readonly Finding[] => {
  const name = textOf(first?.['name']);
  return list.some(
    (entry) => textOf(entry['name']) === name && first !== undefined && !isDeepStrictEqual(entry[what], first[what]),
  )
    ? [
        finding(
          'kubeconfig-duplicate-name',
          'kubeconfig',
          `the kubeconfig has the ${what}${shown(name)} twice, and the first counts`,
          'if the other is meant, give each a name of its own, or give only the file of this cluster',
        ),
      ]
    : [];
};

/**
 * One cluster and one user without names, and no context: client-go v0.36.3 finds them by no name (tools/clientcmd/
 * client_config.go, `getCluster`). azure/k8s-set-context wrote this before its third version.
 */
const isNameless = ({ clusters, contexts }: KubeconfigDocument): boolean =>
  contexts.length === 0 && named(clusters, '') !== undefined;

/** Of one context that leads to the only cluster, no other can be meant; kubectl would ask for it. */
export const onlyContext = ({ clusters, contexts }: KubeconfigDocument): string | null => {
  const [only, ...others] = contexts;
  return only !== undefined && others.length === 0 && clusters.length === 1 && isWhole(only)
    ? textOf(only['name'])
    : null;
};

const named = (list: readonly Fields[], name: string): Fields | undefined =>
  list.find((entry) => textOf(entry['name']) === name);

/** The last one of a text that was cut off lacks its name, or what it leads to. */
const isWhole = (entry: Fields): boolean =>
  textOf(entry['name']) !== '' && textOf(fields(entry['context'])['cluster']) !== '';

const notThere = (where: string, what: string, name: string): Result<never, Problem> =>
  invalid('kubeconfig-incomplete', `${where} names the ${what}${shown(name)}, which is not there`);

/** Nothing for a name that may be a piece of something else. */
export const shown = (name: string): string => (USUAL_NAME.test(name) ? ` "${name}"` : '');

/** None where any entry is odd: then the text was mangled, and a name may be a piece of something else. */
const knownNames = ({ contexts }: KubeconfigDocument): string => {
  const names = contexts.map((entry) => textOf(entry['name']));
  if (names.length === 0) return 'none';
  const isSound = contexts.every((entry) => textOf(fields(entry['context'])['cluster']) !== '');
  if (!isSound || !names.every((name) => USUAL_NAME.test(name)))
    return `${names.length}, whose names are not usual ones`;
  return names.slice(0, MOST_NAMES).join(', ');
};

const serverOf = (cluster: Fields, where: string): Result<URL, Problem> => {
  const text = textOf(cluster['server']);
  if (text === '')
    return invalid(
      'kubeconfig-server',
      `${where} has no server; if a step has written the kubeconfig, a secret or variable that it needed was empty`,
    );
  if (!URL.canParse(text) || !/^https?:$/.test(new URL(text).protocol)) {
    return invalid('kubeconfig-server', `the server of ${where} is not an http or https URL`);
  }
  const server = new URL(text);
  // Credentials over plain http only to this machine, or where the file says that TLS does not matter.
  const isOpen = server.protocol === 'http:' && !isLoopback(server) && cluster['insecure-skip-tls-verify'] !== true;
  if (isOpen)
    return invalid('kubeconfig-plain-http', `${server.origin} is plain http: credentials would travel unencrypted`);
  // client-go v0.36.3, tools/clientcmd/client_config.go, `ClientConfig`, drops these two.
  Object.assign(server, { username: '', password: '', search: '', hash: '' });
  return ok(server);
};

const isLoopback = (url: URL): boolean => /^(localhost|\[::1\]|127\.\d+\.\d+\.\d+)$/.test(url.hostname);
