import type { IncomingMessage } from 'node:http';
import type { Identity } from './access.ts';
import { isAllowedByRbac } from './access.ts';
import type { Json } from './objects.ts';
import type { ApiResource } from './resources.ts';
import { findResourceByPlural, listGroupVersions } from './resources.ts';
import { ApiError, buildBadRequestError, buildForbiddenError, buildUnknownResourceError } from './status.ts';

/**
 * An entry of the audit log. `resource` is `deployments`, `deployments/status`, `services/proxy` and so on, or empty
 * for other paths.
 */
export interface AuditEntry {
  readonly at: number;
  readonly verb: string;
  readonly method: string;
  readonly path: string;
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  readonly user: string;
  readonly userAgent: string;
  readonly contentType: string;
  readonly dryRun: boolean;
  readonly body: Json;
  /** The response's status code, or 0 until there is a response. */
  code: number;
}

/** A parsed request for an object or a collection. */
export interface RequestTarget {
  readonly verb: string;
  readonly apiVersion: string;
  readonly group: string;
  readonly plural: string;
  readonly namespace: string;
  readonly name: string;
  readonly subresource: string;
  /** The path and query after the `proxy` subresource. */
  readonly rest: string;
  readonly query: URLSearchParams;
}

const VERBS_BY_METHOD: Readonly<Record<string, string>> = {
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

const getRequestVerb = (method: string, name: string, query: URLSearchParams): string => {
  if (method !== 'GET' && method !== 'HEAD') return VERBS_BY_METHOD[method] ?? method.toLowerCase();
  if (query.get('watch') === 'true' || query.get('watch') === '1') return 'watch';
  return name === '' ? 'list' : 'get';
};

/** Returns null if the path does not address a resource. */
export const parseRequestTarget = (method: string, url: URL): RequestTarget | null => {
  const segments = url.pathname
    .split('/')
    .filter((part) => part !== '')
    .map(decodeURIComponent);
  if (segments[0] !== 'api' && segments[0] !== 'apis') return null;
  const group = segments[0] === 'apis' ? (segments[1] ?? '') : '';
  const prefixLength = segments[0] === 'apis' ? 3 : 2;
  const version = segments[prefixLength - 1] ?? '';
  const rest = segments.slice(prefixLength);
  if (rest.length === 0) return null;
  const inNamespace = rest[0] === 'namespaces' && rest.length > 2 && rest[2] !== 'status' && rest[2] !== 'finalize';
  const [plural = '', name = '', subresource = '', ...tail] = inNamespace ? rest.slice(2) : rest;
  const namespace = inNamespace ? (rest[1] ?? '') : '';
  return {
    verb: getRequestVerb(method, name, url.searchParams),
    apiVersion: group === '' ? version : `${group}/${version}`,
    group,
    plural,
    namespace,
    name,
    subresource,
    rest: `/${tail.join('/')}${url.search}`,
    query: url.searchParams,
  };
};

/**
 * A list or a watch of one name counts as a request for that name:
 * https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources
 */
const getRbacResourceName = ({ verb, name, query }: RequestTarget): string => {
  if (verb === 'create') return '';
  if (verb !== 'list' && verb !== 'watch') return name;
  return /(?:^|,)metadata\.name==?([^,]+)/.exec(query.get('fieldSelector') ?? '')?.[1] ?? '';
};

/**
 * Throws a 403 unless RBAC allows the request. The error names the object, except for a create request, which has no
 * name yet.
 */
export const authorizeRequest = (identity: Identity, target: RequestTarget): void => {
  const { verb, group, plural, subresource, namespace } = target;
  const name = getRbacResourceName(target);
  const resource = subresource === '' ? plural : `${plural}/${subresource}`;
  if (!isAllowedByRbac(identity, { verb, group, resource, name, namespace }))
    throw buildForbiddenError(identity.user, verb, { group, plural, subresource }, name, namespace);
};

/**
 * An unknown resource in a built-in group gets a NotFound Status. In any other group it gets a plain "404 page not
 * found".
 */
const BUILT_IN_GROUPS = new Set([
  '',
  'apps',
  'autoscaling',
  'batch',
  'coordination.k8s.io',
  'discovery.k8s.io',
  'networking.k8s.io',
  'policy',
  'scheduling.k8s.io',
]);

/** Returns the requested resource, or throws a 404. `unserved` lists the kinds that this cluster does not have. */
export const resolveServedResource = (target: RequestTarget, unserved: ReadonlySet<string>): ApiResource => {
  const resource = findResourceByPlural(target.group, target.plural);
  if (resource !== undefined && listGroupVersions(resource).includes(target.apiVersion) && !unserved.has(resource.kind))
    return resource;
  if (BUILT_IN_GROUPS.has(target.group)) throw buildUnknownResourceError();
  throw new ApiError({ code: 404, reason: 'PageNotFound', message: '404 page not found' });
};

export const readRequestBody = async (request: IncomingMessage): Promise<string> => {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString('utf8');
};

export const parseJsonBody = (text: string, errorPrefix: string): Json => {
  try {
    return JSON.parse(text) as Json;
  } catch (error) {
    throw buildBadRequestError(`${errorPrefix}: ${error instanceof Error ? error.message : String(error)}`);
  }
};
