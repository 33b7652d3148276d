// Implements previews for VirtualServices, with rules that are inserted into `spec.http`.
import { JsonPatch } from '../../../base/kube/json-patch.ts';
import { replaceServiceInHost } from '../../../base/kube/service-host.ts';
import { toHeaderCondition } from '../../../base/model/header-routing.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { PreviewRule, PreviewRulesAdapter } from '../base/preview/adapter.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { listStableHttpRules, type StableHttpRule } from './destinations.ts';
import {
  addHeaderCondition,
  getVirtualServiceSpec,
  listVirtualServiceRules,
  type StringMatch,
  type VirtualServiceRule,
} from './virtual-service.ts';

/**
 * The name prefix of preview rules. The Service's name follows it, because several rollouts can share a VirtualService.
 */
const PREVIEW_RULE_PREFIX = 'canary-rollout-preview-';

export const isIstioPreviewRule = ({ name }: VirtualServiceRule): boolean =>
  name?.startsWith(PREVIEW_RULE_PREFIX) === true;

/**
 * Istio requires header names in lower case:
 * https://istio.io/latest/docs/reference/config/networking/virtual-service/#HTTPMatchRequest
 */
const buildIstioPreviewHeaderMatch = (headerRouting: HeaderRouting): readonly [name: string, match: StringMatch] => {
  const { name, value, isRegex } = toHeaderCondition(headerRouting);
  if (headerRouting.pattern?.type === 'prefix') return [name.toLowerCase(), { prefix: headerRouting.pattern.text }];
  return [name.toLowerCase(), isRegex ? { regex: value } : { exact: value }];
};

const buildPreviewRule = (
  { rule, stable }: StableHttpRule,
  service: string,
  previewService: string,
  headerRouting: HeaderRouting,
): VirtualServiceRule => {
  const { mirrors = [], ...ruleFields } = rule;
  // The rollout's own mirror, which is at 0% at this point, is dropped so that preview requests are never mirrored.
  const keptMirrors = mirrors.filter(({ percentage }) => percentage?.value !== 0);
  const { weight: _weight, destination = {}, ...entryFields } = stable;
  // The preview's destination gets no `subset`, because DestinationRule subsets are defined for stable's host and not
  // for the preview Service.
  const { subset: _subset, ...destinationFields } = destination;
  const host = replaceServiceInHost(destination.host ?? '', previewService);
  return {
    ...ruleFields,
    ...(keptMirrors.length === 0 ? {} : { mirrors: keptMirrors }),
    name: `${PREVIEW_RULE_PREFIX}${service}`,
    match: addHeaderCondition(rule, ...buildIstioPreviewHeaderMatch(headerRouting)),
    route: [{ ...entryFields, destination: { ...destinationFields, host } }],
  };
};

/**
 * Returns true if the VirtualService rule already has a condition on this header. `withoutHeaders` counts too, because
 * a preview rule that both required and excluded the header would match nothing.
 */
const hasHeaderMatch = ({ match = [] }: VirtualServiceRule, name: string): boolean =>
  match
    .flatMap(({ headers, withoutHeaders }) => Object.keys({ ...headers, ...withoutHeaders }))
    .some((header) => header.toLowerCase() === name);

/** Istio uses the first rule that matches, so each preview rule is inserted ahead of the rule that it copies. */
export const istioPreviewAdapter: PreviewRulesAdapter = {
  // A StringMatch has `prefix`, and an RE2 `regex`:
  // https://istio.io/latest/docs/reference/config/networking/virtual-service/#StringMatch
  supportedPatternTypes: ['prefix', 'regex'],
  addRules: (object, service, previewService, headerRouting) => {
    const [header] = buildIstioPreviewHeaderMatch(headerRouting);
    const stableRules = listStableHttpRules(object, service).filter(({ rule }) => !isIstioPreviewRule(rule));
    if (stableRules.length === 0) return problem(`no rule in spec.http routes to Service ${service}`);
    if (stableRules.some(({ rule }) => hasHeaderMatch(rule, header)))
      return problem(`its rules already match on the header ${header}`);
    // Rules are inserted starting from the last, so that no index moves before it is used.
    const operations = stableRules.toReversed().map((stableRule) => {
      const previewRule = buildPreviewRule(stableRule, service, previewService, headerRouting);
      return JsonPatch.add(`/spec/http/${stableRule.index}`, cloneWith(previewRule));
    });
    return ok(operations);
  },
  findAddress: (object, service) => {
    const host = getVirtualServiceSpec(object).hosts?.[0];
    if (host === undefined || host.startsWith('*')) return null;
    const uri = listStableHttpRules(object, service)[0]?.rule.match?.[0]?.uri;
    return `${host}${uri?.prefix ?? uri?.exact ?? '/'}`;
  },
  listRules: (object, service) => {
    const name = `${PREVIEW_RULE_PREFIX}${service}`;
    const previewRules: PreviewRule[] = [];
    for (const [index, rule] of listVirtualServiceRules(object, 'http').entries()) {
      if (rule.name !== name) continue;
      const pointer = `/spec/http/${index}`;
      const host = rule.route?.[0]?.destination?.host ?? '';
      previewRules.push({
        service: host.split('.')[0] ?? '',
        identityPreconditions: [JsonPatch.test(`${pointer}/name`, name)],
        pointAtService: (targetService) => [
          JsonPatch.add(`${pointer}/route/0/destination/host`, replaceServiceInHost(host, targetService)),
        ],
        removeOperations: [JsonPatch.remove(pointer)],
      });
    }
    return previewRules;
  },
  listWrittenFields: (_object, service) => [`spec.http[${PREVIEW_RULE_PREFIX}${service}]`],
};
