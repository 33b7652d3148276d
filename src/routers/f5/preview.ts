import { addAt, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem } from '../../util/units.ts';
import type { PreviewRule, PreviewRules } from '../base/preview/dialect.ts';
import { previewSides, publicAddress } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import {
  copied,
  leadsTo,
  nameOf,
  previewUpstream,
  previewUpstreams,
  serviceFor,
  sorting,
  upstreamAt,
  upstreamsOf,
  withUpstream,
} from './upstreams.ts';

/** A match has no name: ours are told by the upstream that they lead to. */
export const isPreviewMatch = (match: unknown, previews: ReadonlySet<string>): boolean =>
  previews.has(upstreamAt(fieldsOf(fieldsOf(match)['action']))?.name ?? '');

/** pkg/apis/configuration/validation/virtualserver.go (cookieNameFmt): the controller takes the host off otherwise. */
const COOKIE = /^[_A-Za-z0-9]+$/;

const cannotMatch = ({ kind, name }: Cohort): string | null => {
  if (kind === 'cookie')
    return COOKIE.test(name) ? null : 'the controller takes cookies with a name of letters, digits and `_` only';
  // https://nginx.org/en/docs/http/ngx_http_core_module.html#underscores_in_headers
  return name.includes('_') ? 'NGINX ignores headers with `_` in their name' : null;
};

const conditionOf = ({ kind, name, value }: Cohort): Fields => ({ [kind]: name, value });

const listIn = ({ kind }: KubeObject): string => (kind === 'VirtualServerRoute' ? 'subroutes' : 'routes');
const routesOf = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])[listIn(object)]).map(fieldsOf);

/** The action that leads requests of this place to stable, at the upstream of the preview; null: none does. */
const previewAction = (place: Fields, sort: ReturnType<typeof sorting>): Json => {
  const splits = listOf(place['splits']).map(fieldsOf);
  const entries = splits.length > 0 ? splits : [{ action: place['action'], weight: 1 }];
  for (const { action, weight } of entries) {
    const upstream = upstreamAt(fieldsOf(action));
    if (upstream !== null && weight !== 0 && sort(upstream.name).role === 'stable')
      return withUpstream(action, previewUpstream(upstream.name));
  }
  return null;
};

/** One before each match that leads to stable, and one after all for what none of them takes. */
const matchesFor = (route: Fields, at: string, sort: ReturnType<typeof sorting>, cohort: Cohort) => {
  const matches = listOf(route['matches']).map(fieldsOf);
  const condition = conditionOf(cohort);
  const rest = previewAction(route, sort);
  const before = matches.flatMap((match, index) => {
    const action = previewAction(match, sort);
    const conditions = [...listOf(match['conditions']), condition];
    return action === null ? [] : [addAt(`${at}/matches/${index}`, copyOf({ conditions, action }))];
  });
  const last = copyOf({ conditions: [condition], action: rest });
  const end =
    rest === null ? [] : [matches.length === 0 ? addAt(`${at}/matches`, [last]) : addAt(`${at}/matches/-`, last)];
  return [...end, ...before.reverse()];
};

const alreadyMatches = (route: Fields, { kind, name }: Cohort): boolean =>
  listOf(route['matches'])
    .flatMap((match) => listOf(fieldsOf(match)['conditions']))
    .some((condition) => textOf(fieldsOf(condition)[kind])?.toLowerCase() === name.toLowerCase());

/** Of one route, in one piece: what had no matches has none again. */
const ruleOf = (route: Fields, at: string, previews: ReadonlySet<string>): PreviewRule | null => {
  const matches = listOf(route['matches']).map(fieldsOf);
  const ours = matches.flatMap((match, index) => (isPreviewMatch(match, previews) ? [{ match, index }] : []));
  if (ours.length === 0) return null;
  const identity = ours.flatMap(({ match, index }) => {
    const upstream = upstreamAt(fieldsOf(match['action']));
    return upstream === null ? [] : [testOf(`${at}/matches/${index}${upstream.at}`, upstream.name)];
  });
  const each = [...ours].reverse().map(({ index }) => removeAt(`${at}/matches/${index}`));
  const remove = ours.length === matches.length ? [removeAt(`${at}/matches`)] : each;
  return { service: null, identity, point: () => [], remove };
};

/**
 * The first match counts, and then what the route says itself: https://github.com/nginx/kubernetes-ingress at v5.5.4
 * (internal/configs/virtualserver.go, generateMatchesConfig). A second VirtualServer with the host is refused. All matches of
 * ours lead to upstreams of their own, whose Service opens and closes them.
 */
export const previewRules: PreviewRules = {
  open: (object, service, to, cohort) => {
    const sides = previewSides(object, service, to);
    const [taken] = previewUpstreams(object, sides);
    const why = cannotMatch(cohort);
    const routes = routesOf(object);
    if (why !== null) return problem(why);
    if (taken !== undefined) return problem(`spec.upstreams defines ${taken} already`);
    const sort = sorting(object, sides);
    const leads = (route: Fields): boolean =>
      [route, ...listOf(route['matches']).map(fieldsOf)].some((place) => previewAction(place, sort) !== null);
    if (routes.some((route) => leads(route) && alreadyMatches(route, cohort)))
      return problem(`its matches ask for the ${cohort.kind} ${cohort.name} already`);
    const matches = routes.flatMap((route, index) =>
      matchesFor(route, `/spec/${listIn(object)}/${index}`, sort, cohort),
    );
    if (matches.length === 0) return problem(`no route leads to Service ${service}`);
    const used = JSON.stringify(matches);
    const upstreams = upstreamsOf(object).flatMap((upstream): readonly Operation[] => {
      const name = previewUpstream(nameOf(upstream) ?? '');
      return sort(nameOf(upstream) ?? '').role === 'stable' && used.includes(`"${name}"`)
        ? [addAt('/spec/upstreams/-', copied(upstream, name, to, 'preview'))]
        : [];
    });
    return ok([...upstreams, ...matches]);
  },
  address: (object, service) => {
    const sort = sorting(object, previewSides(object, service, ''));
    const route = routesOf(object).find((one) => previewAction(one, sort) !== null);
    return publicAddress(fieldsOf(object['spec'])['host'], (textOf(route?.['path']) ?? '').replace(/^=\s*/, ''));
  },
  rules: (object, service, preview) => {
    const sides = previewSides(object, service, preview);
    const previews = previewUpstreams(object, sides);
    const matches = routesOf(object).flatMap(
      (route, index) => ruleOf(route, `/spec/${listIn(object)}/${index}`, previews) ?? [],
    );
    const upstreams = upstreamsOf(object).flatMap((upstream, index): readonly PreviewRule[] => {
      const name = nameOf(upstream) ?? '';
      const at = `/spec/upstreams/${index}`;
      const now = [preview, service].find((one) => leadsTo(upstream, sides.namespace, one, sides));
      if (!previews.has(name)) return [];
      return [
        {
          service: now ?? '',
          identity: [testOf(`${at}/name`, name)],
          point: (to) => [addAt(`${at}/service`, serviceFor(upstream, to))],
          remove: [removeAt(at)],
        },
      ];
    });
    return [...matches, ...upstreams];
  },
  fields: (object, service) => {
    const sort = sorting(object, previewSides(object, service, ''));
    const names = upstreamsOf(object).flatMap((one) => nameOf(one) ?? []);
    const stable = names.filter((name) => sort(name).role === 'stable');
    return [`spec.${listIn(object)}[].matches`, ...stable.map((name) => `spec.upstreams[${previewUpstream(name)}]`)];
  },
};
