// A VirtualServer, and the VirtualServerRoutes that it names, as the configuration that F5's controller gives to nginx.
//
// After https://github.com/nginx/kubernetes-ingress at 0eb3072: internal/configs/virtualserver.go (which locations there are,
// what rewrites them), internal/configs/version2/nginx.virtualserver.tmpl and version1/nginx.tmpl (what stands in each).
// Fields of an upstream that no case here sets are left out; the controller writes them alike for an action and a split.

import type { Placed } from '../../../conformance/world.ts';
import { at, type Fields, fieldsOf, listAt, textOf } from '../../harness/json.ts';
import type { Pods } from './pods.ts';

type KubeObject = Placed['object'];

const entriesAt = (value: unknown, ...path: readonly string[]): readonly Fields[] =>
  listAt(value, ...path).map(fieldsOf);
const upstreamOf = (action: Fields): string | null =>
  textOf(at(action, 'pass')) ?? textOf(at(action, 'proxy', 'upstream'));

/** A route of the server or a subroute, with what its upstreams are called. */
interface Route {
  readonly fields: Fields;
  readonly prefix: string;
  readonly upstreams: readonly Fields[];
}

/** What one route adds to the configuration. */
interface Part {
  readonly maps: readonly string[];
  readonly clients: readonly string[];
  /** Its own location, where that only sends on to others. */
  readonly redirects: readonly string[];
  readonly locations: readonly string[];
}

const upstream = (prefix: string, fields: Fields, pods: Pods): string => {
  const method = textOf(fields['lb-method']) ?? 'random two least_conn';
  const service = (textOf(fields['service']) ?? '').split('/').at(-1) ?? '';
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

/** A path with its modifier, as nginx reads it: a regular expression is quoted. */
const locationPath = (path: string): string => {
  const [, modifier = '', rest = ''] = /^(\^~|~\*|~|=)?\s*(.*)$/s.exec(path) ?? [];
  if (modifier === '') return path;
  return modifier.startsWith('~') ? `${modifier} "${rest}"` : `${modifier} ${rest}`;
};

/** Where requests go, and what becomes of their path: an action by itself leaves both to proxy_pass. */
const passing = (route: Route, action: Fields, isInternal: boolean): readonly string[] => {
  const name = upstreamOf(action) ?? '';
  const scheme = at(
    route.upstreams.find((one) => one['name'] === name),
    'tls',
    'enable',
  );
  const to = `${scheme === true ? 'https' : 'http'}://${route.prefix}_${name}`;
  const path = textOf(route.fields['path']) ?? '';
  const rewritten = textOf(at(action, 'proxy', 'rewritePath'));
  if (rewritten === null) return [`proxy_pass ${to}${isInternal ? '$request_uri' : ''};`];
  const isExpression = path.startsWith('~');
  if (!isInternal && !isExpression) return [`proxy_pass ${to}${rewritten};`];
  const from = path.replace(/^~/, '').replace(/^\*/, '').trim();
  return [
    ...(isInternal ? ['rewrite ^ $request_uri_no_args;'] : []),
    isExpression ? `rewrite "^${from}" "${rewritten}" break;` : `rewrite "^${from}(.*)$" "${rewritten}$1" break;`,
    `proxy_pass ${to};`,
  ];
};

const HEADERS = {
  'X-Real-IP': '$remote_addr',
  'X-Forwarded-For': '$proxy_add_x_forwarded_for',
  'X-Forwarded-Host': '$host',
  'X-Forwarded-Port': '$server_port',
  'X-Forwarded-Proto': '$scheme',
};

const location = (route: Route, action: Fields, internalPath: string | null): string => {
  const name = upstreamOf(action);
  const own = fieldsOf(route.upstreams.find((one) => one['name'] === name));
  const set = entriesAt(action, 'proxy', 'requestHeaders', 'set');
  const add = entriesAt(action, 'proxy', 'responseHeaders', 'add');
  const hide = listAt(action, 'proxy', 'responseHeaders', 'hide');
  const lines = [
    ...(internalPath === null ? [] : ['internal;']),
    ...(textOf(route.fields['location-snippets']) ?? '').split('\n'),
    `set $default_connection_header ${Number(own['keepalive'] ?? 0) === 0 ? 'close' : '""'};`,
    `proxy_connect_timeout ${own['connect-timeout'] ?? '60s'};`,
    `client_max_body_size ${own['client-max-body-size'] ?? '1m'};`,
    'proxy_http_version 1.1;',
    'proxy_set_header Upgrade $http_upgrade;',
    'proxy_set_header Connection $vs_connection_header;',
    ...Object.entries(HEADERS).map(([header, value]) => `proxy_set_header ${header} ${value};`),
    ...set.map((header) => `proxy_set_header ${header['name']} "${header['value']}";`),
    ...(set.some((header) => header['name'] === 'Host') ? [] : ['proxy_set_header Host "$host";']),
    ...hide.map((header) => `proxy_hide_header ${header};`),
    ...add.map((header) => `add_header ${header['name']} "${header['value']}" ${header['always'] ? 'always' : ''};`),
    ...passing(route, action, internalPath !== null),
    'proxy_next_upstream error timeout;',
  ];
  return `location ${internalPath ?? locationPath(textOf(route.fields['path']) ?? '')} {\n    ${lines.join('\n    ')}\n  }`;
};

interface Splitting {
  readonly variable: string;
  readonly client: string;
  readonly locations: readonly string[];
}

/** A weight of 0 gets no part; its location stays. */
const splitting = (route: Route, splits: readonly Fields[], index: number): Splitting => {
  const variable = `$vs_splits_${index}`;
  const pathOf = (entry: number): string => `/internal_location_splits_${index}_split_${entry}`;
  const parts = splits.flatMap(({ weight }, entry) => (weight === 0 ? [] : [`${weight}% ${pathOf(entry)};`]));
  return {
    variable,
    client: `split_clients $request_id ${variable} {\n  ${parts.join('\n  ')}\n}`,
    locations: splits.map(({ action }, entry) => location(route, fieldsOf(action), pathOf(entry))),
  };
};

const sourceOf = ({ header, cookie, argument, variable }: Fields): string => {
  if (header !== undefined) return `$http_${String(header).replaceAll('-', '_')}`;
  if (cookie !== undefined) return `$cookie_${cookie}`;
  return argument === undefined ? String(variable) : `$arg_${argument}`;
};

/** One condition for each match: the cases need no more. */
const matching = (route: Route, splitsBefore: number, index: number): Part => {
  const places = [...entriesAt(route.fields, 'matches'), route.fields];
  const clients: string[] = [];
  const locations: string[] = [];
  const targets = places.map((place, entry) => {
    const splits = entriesAt(place, 'splits');
    if (splits.length === 0) {
      const path = `/internal_location_matches_${index}_${entry}`;
      locations.push(location(route, fieldsOf(place['action']), path));
      return path;
    }
    const { variable, client, locations: own } = splitting(route, splits, splitsBefore + clients.length);
    clients.push(client);
    locations.push(...own);
    return variable;
  });
  const conditions = places.slice(0, -1).map((match) => entriesAt(match, 'conditions')[0] ?? {});
  const variableOf = (entry: number): string => `$vs_matches_${index}_${entry}`;
  const maps = conditions.map(
    (condition, entry) =>
      `map ${sourceOf(condition)} ${variableOf(entry)} {\n  "${condition['value']}" 1;\n  default 0;\n}`,
  );
  const choices = targets.map((target, entry) =>
    entry === conditions.length ? `default ${target};` : `~^${'0'.repeat(entry)}1 ${target};`,
  );
  const chosen = `$vs_matches_${index}`;
  const all = conditions.map((_, entry) => variableOf(entry)).join('');
  const main = `map ${all} ${chosen} {\n  ${choices.join('\n  ')}\n}`;
  return { maps: [...maps, main], clients, redirects: [redirect(route, chosen)], locations };
};

/** The path stands there as the user wrote it: not quoted, unlike that of an action. */
const redirect = ({ fields }: Route, variable: string): string =>
  `location ${fields['path']} {\n    rewrite ^ ${variable} last;\n  }`;

const partOf = (route: Route, splitsBefore: number, index: number): Part => {
  if (entriesAt(route.fields, 'matches').length > 0) return matching(route, splitsBefore, index);
  const splits = entriesAt(route.fields, 'splits');
  if (splits.length === 0) {
    const own = location(route, fieldsOf(route.fields['action']), null);
    return { maps: [], clients: [], redirects: [], locations: [own] };
  }
  const { variable, client, locations } = splitting(route, splits, splitsBefore);
  return { maps: [], clients: [client], redirects: [redirect(route, variable)], locations };
};

const routesOf = (server: KubeObject, others: readonly KubeObject[]): readonly Route[] => {
  const prefix = `vs_${server.metadata.namespace}_${server.metadata.name}`;
  const own = entriesAt(server, 'spec', 'routes')
    .filter(({ route }) => route === undefined)
    .map((fields) => ({ fields, prefix, upstreams: entriesAt(server, 'spec', 'upstreams') }));
  const subroutes = others.flatMap((object) => {
    const longer = `${prefix}_vsr_${object.metadata.namespace}_${object.metadata.name}`;
    const upstreams = entriesAt(object, 'spec', 'upstreams');
    return entriesAt(object, 'spec', 'subroutes').map((fields) => ({ fields, prefix: longer, upstreams }));
  });
  return [...own, ...subroutes];
};

/** Splits and matches are counted through the whole server. */
const partsOf = (routes: readonly Route[]): readonly Part[] => {
  const parts: Part[] = [];
  for (const [index, route] of routes.entries()) {
    const splits = parts.reduce((sum, { clients }) => sum + clients.length, 0);
    parts.push(partOf(route, splits, index));
  }
  return parts;
};

/** What stands around the server of each host. */
const main = (folder: string, inside: string): string => `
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
${inside}
}
`;

export const renderF5 = (objects: readonly KubeObject[], pods: Pods, port: number, folder: string): string => {
  const [server, ...others] = objects;
  if (server === undefined) throw new Error('there is no VirtualServer');
  const routes = routesOf(server, others);
  const parts = partsOf(routes);
  const upstreams = new Map(routes.map(({ prefix, upstreams: list }) => [prefix, list]));
  return main(
    folder,
    [
      ...[...upstreams].flatMap(([prefix, list]) => list.map((fields) => upstream(prefix, fields, pods))),
      ...parts.flatMap(({ clients }) => clients),
      ...parts.flatMap(({ maps }) => maps),
      'server {',
      `  listen 127.0.0.1:${port};`,
      `  server_name ${at(server, 'spec', 'host')};`,
      ...parts.flatMap(({ redirects }) => redirects.map((text) => `  ${text}`)),
      ...parts.flatMap(({ locations }) => locations.map((text) => `  ${text}`)),
      '}',
    ].join('\n'),
  );
};
