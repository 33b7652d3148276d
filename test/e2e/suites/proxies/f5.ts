// Renders a VirtualServer and its VirtualServerRoutes as the nginx configuration that F5's controller would generate.
//
// It follows https://github.com/nginx/kubernetes-ingress at 0eb3072: internal/configs/virtualserver.go for the
// locations and their rewrites, and internal/configs/version2/nginx.virtualserver.tmpl and version1/nginx.tmpl for
// their contents. Upstream fields that no case sets are omitted. The controller writes them the same way for an action
// and for a split.

import type { SnapshotEntry } from '../../../conformance/world.ts';
import { getArrayAtPath, getValueAtPath, type JsonRecord, toJsonRecord, toStringOrNull } from '../../harness/json.ts';
import type { EchoPods } from './pods.ts';

type KubeObject = SnapshotEntry['object'];

const getRecordsAtPath = (value: unknown, ...path: readonly string[]): readonly JsonRecord[] =>
  getArrayAtPath(value, ...path).map(toJsonRecord);
const getActionUpstream = (action: JsonRecord): string | null =>
  toStringOrNull(getValueAtPath(action, 'pass')) ?? toStringOrNull(getValueAtPath(action, 'proxy', 'upstream'));

/** A VirtualServer's route or a subroute, with its upstreams and the prefix of their names. */
interface F5Route {
  readonly fields: JsonRecord;
  readonly prefix: string;
  readonly upstreams: readonly JsonRecord[];
}

/** The nginx configuration blocks that one route adds. */
interface RouteConfig {
  readonly maps: readonly string[];
  readonly clients: readonly string[];
  /** The route's own location, if it only redirects to internal locations. */
  readonly redirects: readonly string[];
  readonly locations: readonly string[];
}

const renderUpstreamBlock = (prefix: string, fields: JsonRecord, pods: EchoPods): string => {
  const method = toStringOrNull(fields['lb-method']) ?? 'random two least_conn';
  const service = (toStringOrNull(fields['service']) ?? '').split('/').at(-1) ?? '';
  const keepalive = Number(fields['keepalive'] ?? 0);
  return `
upstream ${prefix}_${fields['name']} {
  zone ${prefix}_${fields['name']} 256k;
  ${method === 'round_robin' ? '' : `${method};`}
  ${pods
    .of(service)
    .map(({ port }) => `server 127.0.0.1:${port} max_fails=${fields['max-fails'] ?? 1} fail_timeout=10s max_conns=0;`)
    .join('\n  ')}
  ${keepalive === 0 ? '' : `keepalive ${keepalive};`}
}`;
};

/** Formats a path and its modifier for an nginx `location`. A regular expression is quoted. */
const formatLocationPath = (path: string): string => {
  const [, modifier = '', rest = ''] = /^(\^~|~\*|~|=)?\s*(.*)$/s.exec(path) ?? [];
  if (modifier === '') return path;
  return modifier.startsWith('~') ? `${modifier} "${rest}"` : `${modifier} ${rest}`;
};

/** Renders the directives that choose the upstream and rewrite the path. A plain action leaves both to `proxy_pass`. */
const renderProxyPass = (route: F5Route, action: JsonRecord, isInternal: boolean): readonly string[] => {
  const name = getActionUpstream(action) ?? '';
  const scheme = getValueAtPath(
    route.upstreams.find((candidate) => candidate['name'] === name),
    'tls',
    'enable',
  );
  const target = `${scheme === true ? 'https' : 'http'}://${route.prefix}_${name}`;
  const path = toStringOrNull(route.fields['path']) ?? '';
  const rewritten = toStringOrNull(getValueAtPath(action, 'proxy', 'rewritePath'));
  if (rewritten === null) return [`proxy_pass ${target}${isInternal ? '$request_uri' : ''};`];
  const isExpression = path.startsWith('~');
  if (!isInternal && !isExpression) return [`proxy_pass ${target}${rewritten};`];
  const from = path.replace(/^~/, '').replace(/^\*/, '').trim();
  return [
    ...(isInternal ? ['rewrite ^ $request_uri_no_args;'] : []),
    isExpression ? `rewrite "^${from}" "${rewritten}" break;` : `rewrite "^${from}(.*)$" "${rewritten}$1" break;`,
    `proxy_pass ${target};`,
  ];
};

const FORWARDING_HEADERS = {
  'X-Real-IP': '$remote_addr',
  'X-Forwarded-For': '$proxy_add_x_forwarded_for',
  'X-Forwarded-Host': '$host',
  'X-Forwarded-Port': '$server_port',
  'X-Forwarded-Proto': '$scheme',
};

const renderLocationBlock = (route: F5Route, action: JsonRecord, internalPath: string | null): string => {
  const name = getActionUpstream(action);
  const upstreamSpec = toJsonRecord(route.upstreams.find((candidate) => candidate['name'] === name));
  const set = getRecordsAtPath(action, 'proxy', 'requestHeaders', 'set');
  const add = getRecordsAtPath(action, 'proxy', 'responseHeaders', 'add');
  const hide = getArrayAtPath(action, 'proxy', 'responseHeaders', 'hide');
  const lines = [
    ...(internalPath === null ? [] : ['internal;']),
    ...(toStringOrNull(route.fields['location-snippets']) ?? '').split('\n'),
    `set $default_connection_header ${Number(upstreamSpec['keepalive'] ?? 0) === 0 ? 'close' : '""'};`,
    `proxy_connect_timeout ${upstreamSpec['connect-timeout'] ?? '60s'};`,
    `client_max_body_size ${upstreamSpec['client-max-body-size'] ?? '1m'};`,
    'proxy_http_version 1.1;',
    'proxy_set_header Upgrade $http_upgrade;',
    'proxy_set_header Connection $vs_connection_header;',
    ...Object.entries(FORWARDING_HEADERS).map(([header, value]) => `proxy_set_header ${header} ${value};`),
    ...set.map((header) => `proxy_set_header ${header['name']} "${header['value']}";`),
    ...(set.some((header) => header['name'] === 'Host') ? [] : ['proxy_set_header Host "$host";']),
    ...hide.map((header) => `proxy_hide_header ${header};`),
    ...add.map((header) => `add_header ${header['name']} "${header['value']}" ${header['always'] ? 'always' : ''};`),
    ...renderProxyPass(route, action, internalPath !== null),
    'proxy_next_upstream error timeout;',
  ];
  return `location ${internalPath ?? formatLocationPath(toStringOrNull(route.fields['path']) ?? '')} {\n    ${lines.join('\n    ')}\n  }`;
};

interface SplitConfig {
  readonly variable: string;
  readonly client: string;
  readonly locations: readonly string[];
}

/** A split with weight 0 is left out of `split_clients`, but keeps its location. */
const renderSplitClients = (route: F5Route, splits: readonly JsonRecord[], index: number): SplitConfig => {
  const variable = `$vs_splits_${index}`;
  const getSplitPath = (entry: number): string => `/internal_location_splits_${index}_split_${entry}`;
  const parts = splits.flatMap(({ weight }, entry) => (weight === 0 ? [] : [`${weight}% ${getSplitPath(entry)};`]));
  return {
    variable,
    client: `split_clients $request_id ${variable} {\n  ${parts.join('\n  ')}\n}`,
    locations: splits.map(({ action }, entry) => renderLocationBlock(route, toJsonRecord(action), getSplitPath(entry))),
  };
};

const getConditionVariable = ({ header, cookie, argument, variable }: JsonRecord): string => {
  if (header !== undefined) return `$http_${String(header).replaceAll('-', '_')}`;
  if (cookie !== undefined) return `$cookie_${cookie}`;
  return argument === undefined ? String(variable) : `$arg_${argument}`;
};

/** Supports only one condition for each match, because the cases need no more. */
const renderRouteWithMatches = (route: F5Route, splitsBefore: number, index: number): RouteConfig => {
  const branches = [...getRecordsAtPath(route.fields, 'matches'), route.fields];
  const clients: string[] = [];
  const locations: string[] = [];
  const targets = branches.map((branch, entry) => {
    const splits = getRecordsAtPath(branch, 'splits');
    if (splits.length === 0) {
      const path = `/internal_location_matches_${index}_${entry}`;
      locations.push(renderLocationBlock(route, toJsonRecord(branch['action']), path));
      return path;
    }
    const {
      variable,
      client,
      locations: splitLocations,
    } = renderSplitClients(route, splits, splitsBefore + clients.length);
    clients.push(client);
    locations.push(...splitLocations);
    return variable;
  });
  const conditions = branches.slice(0, -1).map((match) => getRecordsAtPath(match, 'conditions')[0] ?? {});
  const getMatchVariable = (entry: number): string => `$vs_matches_${index}_${entry}`;
  const maps = conditions.map(
    (condition, entry) =>
      `map ${getConditionVariable(condition)} ${getMatchVariable(entry)} {\n  "${condition['value']}" 1;\n  default 0;\n}`,
  );
  const choices = targets.map((target, entry) =>
    entry === conditions.length ? `default ${target};` : `~^${'0'.repeat(entry)}1 ${target};`,
  );
  const targetVariable = `$vs_matches_${index}`;
  const conditionVariables = conditions.map((_, entry) => getMatchVariable(entry)).join('');
  const selectorMap = `map ${conditionVariables} ${targetVariable} {\n  ${choices.join('\n  ')}\n}`;
  return {
    maps: [...maps, selectorMap],
    clients,
    redirects: [renderInternalRedirect(route, targetVariable)],
    locations,
  };
};

/** The path appears as the user wrote it. Unlike an action's path, it is not quoted. */
const renderInternalRedirect = ({ fields }: F5Route, variable: string): string =>
  `location ${fields['path']} {\n    rewrite ^ ${variable} last;\n  }`;

const renderRouteConfig = (route: F5Route, splitsBefore: number, index: number): RouteConfig => {
  if (getRecordsAtPath(route.fields, 'matches').length > 0) return renderRouteWithMatches(route, splitsBefore, index);
  const splits = getRecordsAtPath(route.fields, 'splits');
  if (splits.length === 0) {
    const actionLocation = renderLocationBlock(route, toJsonRecord(route.fields['action']), null);
    return { maps: [], clients: [], redirects: [], locations: [actionLocation] };
  }
  const { variable, client, locations } = renderSplitClients(route, splits, splitsBefore);
  return { maps: [], clients: [client], redirects: [renderInternalRedirect(route, variable)], locations };
};

const listRoutesAndSubroutes = (server: KubeObject, virtualServerRoutes: readonly KubeObject[]): readonly F5Route[] => {
  const prefix = `vs_${server.metadata.namespace}_${server.metadata.name}`;
  const serverRoutes = getRecordsAtPath(server, 'spec', 'routes')
    .filter(({ route }) => route === undefined)
    .map((fields) => ({ fields, prefix, upstreams: getRecordsAtPath(server, 'spec', 'upstreams') }));
  const subroutes = virtualServerRoutes.flatMap((object) => {
    const subroutePrefix = `${prefix}_vsr_${object.metadata.namespace}_${object.metadata.name}`;
    const upstreams = getRecordsAtPath(object, 'spec', 'upstreams');
    return getRecordsAtPath(object, 'spec', 'subroutes').map((fields) => ({
      fields,
      prefix: subroutePrefix,
      upstreams,
    }));
  });
  return [...serverRoutes, ...subroutes];
};

/** Splits and matches are numbered across the whole VirtualServer. */
const renderAllRouteConfigs = (routes: readonly F5Route[]): readonly RouteConfig[] => {
  const parts: RouteConfig[] = [];
  for (const [index, route] of routes.entries()) {
    const splits = parts.reduce((sum, { clients }) => sum + clients.length, 0);
    parts.push(renderRouteConfig(route, splits, index));
  }
  return parts;
};

/** Renders the global nginx settings around a host's `server` block. */
const renderNginxMainConfig = (folder: string, httpContent: string): string => `
user root;
worker_processes 2;
daemon off;
error_log stderr notice;
pid ${folder}/nginx.pid;
events { worker_connections 1024; }
http {
access_log off;
${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${folder}/${name};`).join('\n')}
keepalive_timeout 75s;
keepalive_requests 1000;
variables_hash_bucket_size 256;
map_hash_bucket_size 256;
map $request_uri $request_uri_no_args { "~^(?P<path>[^?]*)(\\?.*)?$" $path; }
map $http_upgrade $default_connection_header { default ""; }
map $http_upgrade $vs_connection_header { default upgrade; '' $default_connection_header; }
${httpContent}
}
`;

export const renderF5NginxConfig = (
  objects: readonly KubeObject[],
  pods: EchoPods,
  port: number,
  folder: string,
): string => {
  const [server, ...virtualServerRoutes] = objects;
  if (server === undefined) throw new Error('there is no VirtualServer');
  const routes = listRoutesAndSubroutes(server, virtualServerRoutes);
  const parts = renderAllRouteConfigs(routes);
  const upstreams = new Map(routes.map(({ prefix, upstreams: list }) => [prefix, list]));
  return renderNginxMainConfig(
    folder,
    [
      ...[...upstreams].flatMap(([prefix, list]) => list.map((fields) => renderUpstreamBlock(prefix, fields, pods))),
      ...parts.flatMap(({ clients }) => clients),
      ...parts.flatMap(({ maps }) => maps),
      'server {',
      `  listen 127.0.0.1:${port};`,
      `  server_name ${getValueAtPath(server, 'spec', 'host')};`,
      ...parts.flatMap(({ redirects }) => redirects.map((text) => `  ${text}`)),
      ...parts.flatMap(({ locations }) => locations.map((text) => `  ${text}`)),
      '}',
    ].join('\n'),
  );
};
