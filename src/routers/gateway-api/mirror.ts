import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { groupOf } from '../../kube/objects/objects.ts';
import { type Fields, fieldsOf, listOf } from '../../util/shape.ts';
import type { MirrorRules } from '../base/mirror/router.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { leadsTo, rulesOf } from './preview.ts';
import { profileOf, statusesOf } from './profiles.ts';

const mirrorOf = (filter: unknown): Fields => fieldsOf(fieldsOf(filter)['requestMirror']);

const stableIn = (rule: Fields, service: string): Fields | undefined =>
  listOf(rule['backendRefs']).map(fieldsOf).find(leadsTo(service));

/**
 * The filter RequestMirror with `percent`, standard since Gateway API 1.3:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprequestmirrorfilter
 */
export const mirrorRules: MirrorRules = {
  cannot: (object) => {
    if (object.kind !== 'HTTPRoute' || groupOf(object) !== 'gateway.networking.k8s.io')
      return `${object.kind} has no mirrors that take a share`;
    const without = statusesOf(object)
      .map(({ controllerName }) => profileOf(controllerName))
      .find(({ mirrors }) => mirrors !== true);
    return without === undefined ? null : `it is not known that ${without.title} copies a share of the requests`;
  },
  rules: (object, service, canaryService) =>
    rulesOf(object).flatMap((rule, index) => {
      const entry = stableIn(rule, service);
      if (entry === undefined) return [];
      const at = `/spec/rules/${index}/filters`;
      const filters = listOf(rule['filters']);
      const own = filters.findIndex((filter) => fieldsOf(mirrorOf(filter)['backendRef'])['name'] === canaryService);
      const made = (percent: number) =>
        copyOf({
          type: 'RequestMirror',
          requestMirror: { backendRef: { name: canaryService, port: entry['port'] }, percent },
        });
      return [
        {
          share: own < 0 ? null : Math.round(Number(mirrorOf(filters[own])['percent'] ?? 100) * 100),
          identity: own < 0 ? [] : [testOf(`${at}/${own}/requestMirror/backendRef/name`, canaryService)],
          put: (share) => {
            if (own >= 0) return [addAt(`${at}/${own}/requestMirror/percent`, share / 100)];
            return [filters.length === 0 ? addAt(at, [made(share / 100)]) : addAt(`${at}/-`, made(share / 100))];
          },
          remove: [removeAt(filters.length === 1 ? at : `${at}/${own}`)],
        },
      ];
    }),
};
