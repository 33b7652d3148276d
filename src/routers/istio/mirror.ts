import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { hostForService } from '../../kube/objects/service-host.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { MirrorRules } from '../base/mirror/router.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { destinationOf } from './destinations.ts';
import { httpOf, isPreviewRule, stableIn } from './preview.ts';

const hostOf = (mirror: unknown): string => destinationOf(mirror)?.host ?? '';

/**
 * `mirrors` beside `route`; an explicit 0 makes no copies, an absent percentage copies everything (istio
 * pilot/pkg/networking/core/route/route.go, MirrorPercentByPolicy).
 */
export const mirrorRules: MirrorRules = {
  cannot: (object, service) => {
    const rules = httpOf(object).filter((rule) => stableIn(rule, object.metadata.namespace ?? '', service) !== null);
    if (rules.length === 0) return `no rule of spec.http leads to Service ${service}`;
    // istio, pkg/config/validation: HTTP route cannot contain both mirror and mirrors.
    return rules.some((rule) => rule['mirror'] !== undefined)
      ? 'a rule has `mirror`, which cannot stand beside others; write it as `mirrors`'
      : null;
  },
  rules: (object, service, canaryService) =>
    httpOf(object).flatMap((rule: Fields, index) => {
      const entry = isPreviewRule(rule) ? null : stableIn(rule, object.metadata.namespace ?? '', service);
      if (entry === null) return [];
      const host = hostForService(textOf(fieldsOf(entry['destination'])['host']) ?? '', canaryService);
      const at = `/spec/http/${index}/mirrors`;
      const mirrors = listOf(rule['mirrors']);
      const own = mirrors.findIndex((mirror) => hostOf(mirror) === host);
      const { subset: _subset, ...destination } = fieldsOf(entry['destination']);
      const made = (value: number) => copyOf({ destination: { ...destination, host }, percentage: { value } });
      return [
        {
          share:
            own < 0 ? null : Math.round(Number(fieldsOf(fieldsOf(mirrors[own])['percentage'])['value'] ?? 100) * 100),
          identity: own < 0 ? [] : [testOf(`${at}/${own}/destination/host`, host)],
          put: (share) => {
            if (own >= 0) return [addAt(`${at}/${own}/percentage`, { value: share / 100 })];
            return [mirrors.length === 0 ? addAt(at, [made(share / 100)]) : addAt(`${at}/-`, made(share / 100))];
          },
          remove: [removeAt(mirrors.length === 1 ? at : `${at}/${own}`)],
        },
      ];
    }),
};
