import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import { buildHeaderPatternRegex } from '../../../base/model/header-pattern.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { type Json, ok, problem } from '../../../base/util/units.ts';
import {
  formatPublicAddress,
  type PreviewRule,
  type PreviewRulesAdapter,
  toPreviewServiceNames,
} from '../base/preview/adapter.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import {
  type ClassifyUpstream,
  copyUpstreamForService,
  createUpstreamClassifier,
  findActionUpstream,
  formatUpstreamService,
  isUpstreamForService,
  listPreviewUpstreamNames,
  listUpstreams,
  toPreviewUpstreamName,
  withUpstream,
} from './upstreams.ts';
import {
  type ActionOrSplits,
  buildRoutePointer,
  getRoutesFieldName,
  getVirtualServerSpec,
  listVirtualServerRoutes,
  type VirtualServerCondition,
  type VirtualServerMatch,
  type VirtualServerRouteEntry,
} from './virtual-server.ts';

/** VirtualServer matches have no name, so a preview match is recognised by its upstream. */
export const isPreviewMatch = (match: VirtualServerMatch, previewUpstreamNames: ReadonlySet<string>): boolean =>
  previewUpstreamNames.has(findActionUpstream(match.action)?.name ?? '');

/**
 * Matches the cookie names that the F5 controller accepts. Any other name takes the host offline
 * (pkg/apis/configuration/validation/virtualserver.go, cookieNameFmt).
 */
const VALID_COOKIE_NAME = /^[_A-Za-z0-9]+$/;

const describeUnsupportedHeaderOrCookieName = ({ kind, name }: HeaderRouting): string | null => {
  if (kind === 'cookie')
    return VALID_COOKIE_NAME.test(name) ? null : 'the controller accepts only letters, digits and `_` in cookie names';
  // NGINX ignores headers with underscores by default:
  // https://nginx.org/en/docs/http/ngx_http_core_module.html#underscores_in_headers
  return name.includes('_') ? 'NGINX ignores headers with `_` in their name' : null;
};

/**
 * A condition's value becomes a quoted key of an NGINX `map` (internal/configs/virtualserver.go,
 * generateValueForMatchesRouteMap). There, `~` starts a case-sensitive PCRE search, and backslashes are unescaped once.
 */
const toVirtualServerCondition = ({ kind, name, value, pattern }: HeaderRouting): VirtualServerCondition => ({
  [kind]: name,
  value: pattern === undefined ? value : `~${buildHeaderPatternRegex(pattern).replaceAll('\\', '\\\\')}`,
});

/**
 * Copies the action that routes to stable, and points the copy at the preview upstream. Returns null if the route or
 * match sends stable no traffic.
 */
const buildPreviewAction = (routeOrMatch: ActionOrSplits, classifyUpstream: ClassifyUpstream): Json => {
  const splits = routeOrMatch.splits?.length ? routeOrMatch.splits : [{ action: routeOrMatch.action, weight: 1 }];
  for (const { action = {}, weight } of splits) {
    const upstream = findActionUpstream(action);
    if (upstream !== null && weight !== 0 && classifyUpstream(upstream.name).role === 'stable')
      return withUpstream(action, toPreviewUpstreamName(upstream.name));
  }
  return null;
};

/**
 * Adds a preview entry to a VirtualServer route's `matches`, ahead of each entry that routes to stable. A final entry
 * covers the requests that fall through to the route's own action.
 */
const buildPreviewMatchOperations = (
  route: VirtualServerRouteEntry,
  pointer: string,
  classifyUpstream: ClassifyUpstream,
  headerRouting: HeaderRouting,
): readonly PatchOperation[] => {
  const matches = route.matches ?? [];
  const condition = toVirtualServerCondition(headerRouting);
  const operations: PatchOperation[] = [];

  const defaultAction = buildPreviewAction(route, classifyUpstream);
  if (defaultAction !== null) {
    const defaultMatch = cloneWith({ conditions: [condition], action: defaultAction });
    if (matches.length === 0) operations.push(JsonPatch.add(`${pointer}/matches`, [defaultMatch]));
    else operations.push(JsonPatch.add(`${pointer}/matches/-`, defaultMatch));
  }
  // Matches are inserted starting from the last, so that no index moves before it is used.
  for (const [index, match] of [...matches.entries()].reverse()) {
    const action = buildPreviewAction(match, classifyUpstream);
    if (action === null) continue;
    const conditions = [...(match.conditions ?? []), condition];
    operations.push(JsonPatch.add(`${pointer}/matches/${index}`, cloneWith({ conditions, action })));
  }
  return operations;
};

const matchesOnPreviewHeaderOrCookie = (route: VirtualServerRouteEntry, { kind, name }: HeaderRouting): boolean =>
  (route.matches ?? [])
    .flatMap(({ conditions }) => conditions ?? [])
    .some((condition) => condition[kind]?.toLowerCase() === name.toLowerCase());

/**
 * Groups all matches that the preview added to a VirtualServer route into one `PreviewRule`. Cleanup can then remove
 * the whole `matches` field if it holds nothing else.
 */
const readPreviewMatches = (
  route: VirtualServerRouteEntry,
  pointer: string,
  previewUpstreamNames: ReadonlySet<string>,
): PreviewRule | null => {
  const matches = route.matches ?? [];
  const identityPreconditions: PatchOperation[] = [];
  const removeOperations: PatchOperation[] = [];
  for (const [index, match] of matches.entries()) {
    const upstream = findActionUpstream(match.action);
    if (upstream === null || !previewUpstreamNames.has(upstream.name)) continue;
    identityPreconditions.push(JsonPatch.test(`${pointer}/matches/${index}${upstream.at}`, upstream.name));
    removeOperations.unshift(JsonPatch.remove(`${pointer}/matches/${index}`));
  }
  if (removeOperations.length === 0) return null;
  const hasOnlyPreviewMatches = removeOperations.length === matches.length;
  const remove = hasOnlyPreviewMatches ? [JsonPatch.remove(`${pointer}/matches`)] : removeOperations;
  return { service: null, identityPreconditions, pointAtService: () => [], removeOperations: remove };
};

const insertPreviewMatches: PreviewRulesAdapter['addRules'] = (object, service, targetService, headerRouting) => {
  const unsupportedReason = describeUnsupportedHeaderOrCookieName(headerRouting);
  if (unsupportedReason !== null) return problem(unsupportedReason);
  const serviceNames = toPreviewServiceNames(object, service, targetService);
  const [conflictingUpstream] = listPreviewUpstreamNames(object, serviceNames);
  if (conflictingUpstream !== undefined) return problem(`spec.upstreams already defines ${conflictingUpstream}`);

  const routes = listVirtualServerRoutes(object);
  const classifyUpstream = createUpstreamClassifier(object, serviceNames);
  const routesToStable = (route: VirtualServerRouteEntry): boolean =>
    [route, ...(route.matches ?? [])].some(
      (routeOrMatch) => buildPreviewAction(routeOrMatch, classifyUpstream) !== null,
    );
  if (routes.some((route) => routesToStable(route) && matchesOnPreviewHeaderOrCookie(route, headerRouting)))
    return problem(`its matches already use the ${headerRouting.kind} ${headerRouting.name}`);
  const matchOperations = routes.flatMap((route, index) =>
    buildPreviewMatchOperations(route, buildRoutePointer(object, index), classifyUpstream, headerRouting),
  );
  if (matchOperations.length === 0) return problem(`no rule routes to Service ${service}`);

  // A preview copy of a stable upstream is added only if one of the new `matches` entries routes to it.
  const matchesJson = JSON.stringify(matchOperations);
  const upstreamOperations: PatchOperation[] = [];
  for (const upstream of listUpstreams(object)) {
    const previewName = toPreviewUpstreamName(upstream.name ?? '');
    if (classifyUpstream(upstream.name ?? '').role !== 'stable' || !matchesJson.includes(`"${previewName}"`)) continue;
    const previewUpstream = copyUpstreamForService(upstream, previewName, targetService, 'preview');
    upstreamOperations.push(JsonPatch.add('/spec/upstreams/-', previewUpstream));
  }
  return ok([...upstreamOperations, ...matchOperations]);
};

const listPreviewMatchesAndUpstreams: PreviewRulesAdapter['listRules'] = (object, service, preview) => {
  const serviceNames = toPreviewServiceNames(object, service, preview);
  const previewUpstreamNames = listPreviewUpstreamNames(object, serviceNames);
  const previewRules: PreviewRule[] = [];
  for (const [index, route] of listVirtualServerRoutes(object).entries()) {
    const previewMatches = readPreviewMatches(route, buildRoutePointer(object, index), previewUpstreamNames);
    if (previewMatches !== null) previewRules.push(previewMatches);
  }
  for (const [index, upstream] of listUpstreams(object).entries()) {
    const name = upstream.name ?? '';
    if (!previewUpstreamNames.has(name)) continue;
    const pointer = `/spec/upstreams/${index}`;
    const currentService = [preview, service].find((serviceName) =>
      isUpstreamForService(upstream, serviceNames.namespace, serviceName, serviceNames),
    );
    previewRules.push({
      service: currentService ?? '',
      identityPreconditions: [JsonPatch.test(`${pointer}/name`, name)],
      pointAtService: (targetService) => [
        JsonPatch.add(`${pointer}/service`, formatUpstreamService(upstream, targetService)),
      ],
      removeOperations: [JsonPatch.remove(pointer)],
    });
  }
  return previewRules;
};

/**
 * Implements previews as extra `matches` in the user's VirtualServer, because the controller rejects a second one for
 * the same host. Preview matches use their own upstreams, and changing those upstreams' Service turns the preview on or
 * off.
 *
 * The first match wins, and the route's own action is the fallback: https://github.com/nginx/kubernetes-ingress at
 * v5.5.4 (internal/configs/virtualserver.go, generateMatchesConfig)
 */
export const f5PreviewAdapter: PreviewRulesAdapter = {
  supportedPatternTypes: ['prefix', 'regex'],
  addRules: insertPreviewMatches,
  findAddress: (object, service) => {
    const classifyUpstream = createUpstreamClassifier(object, toPreviewServiceNames(object, service, ''));
    const route = listVirtualServerRoutes(object).find(
      (candidate) => buildPreviewAction(candidate, classifyUpstream) !== null,
    );
    return formatPublicAddress(getVirtualServerSpec(object).host, route?.path?.replace(/^=\s*/, ''));
  },
  listRules: listPreviewMatchesAndUpstreams,
  listWrittenFields: (object, service) => {
    const classifyUpstream = createUpstreamClassifier(object, toPreviewServiceNames(object, service, ''));
    const names = listUpstreams(object).flatMap((upstream) => upstream.name ?? []);
    const stable = names.filter((name) => classifyUpstream(name).role === 'stable');
    return [
      `spec.${getRoutesFieldName(object)}[].matches`,
      ...stable.map((name) => `spec.upstreams[${toPreviewUpstreamName(name)}]`),
    ];
  },
};
