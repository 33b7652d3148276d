import type { Finding } from '../../findings/finding.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { listing, mismatch, resource } from './mismatch.ts';

// To Consul the canary is a service of its own, and what it knows of services goes by their names. Where a file is cited alone,
// it is of github.com/hashicorp/consul 1.22.0.

const consul = (kind: string, plural: string): ResourceKind => resource('consul.hashicorp.com/v1alpha1', kind, plural);
const DEFAULTS = consul('ServiceDefaults', 'servicedefaults');
const INTENTIONS = consul('ServiceIntentions', 'serviceintentions');
const RESOLVER = consul('ServiceResolver', 'serviceresolvers');
const ALL = [DEFAULTS, INTENTIONS, RESOLVER];

/** Only where Consul splits: nobody else has to have the right. */
export const consulReads = ({ router, namespace }: Target): readonly ListRef[] =>
  router === 'consul' ? ALL.map((type) => listRef(type, namespace)) : [];

export const CONSUL_PERMISSIONS = ALL.map((type) => listing(type, 'tell settings of Consul that miss the canary'));

interface Services {
  readonly stable: string;
  readonly canary: string;
}

/** The service that an object is for: intentions name it, the others are named after it. */
const isFor =
  (service: string) =>
  ({ kind, metadata, spec }: KubeObject): boolean =>
    (kind === INTENTIONS.kind ? fieldsOf(fieldsOf(spec)['destination'])['name'] : metadata.name) === service;

const CONSEQUENCES: Readonly<Record<string, string>> = {
  // agent/consul/discoverychain/compile.go (recordServiceProtocol)
  [DEFAULTS.kind]:
    'the canary would have the protocol of ProxyDefaults, or tcp, and Consul takes no splitter between two protocols',
  [INTENTIONS.kind]: 'callers of the canary would be let in or refused by other rules than those of stable',
  [RESOLVER.kind]: 'requests to the canary would have other timeouts, another failover and another choice of pods',
};

const ofStableAlone = (cache: ObjectCache, target: Target, { stable, canary }: Services): readonly Finding[] =>
  ALL.flatMap((type) => {
    const objects = listIn(cache, listRef(type, target.namespace));
    if (objects.some(isFor(canary))) return [];
    return objects.filter(isFor(stable)).map(({ metadata: { name } }) =>
      mismatch('consul-config-mismatch', target, {
        kind: type.kind,
        name,
        fact: `is for service ${stable} of Consul, and none is for the canary's`,
        consequence: CONSEQUENCES[type.kind] ?? '',
        advice: `write the same ${type.kind} for service ${canary}; it can stay, and may be there before the service`,
      }),
    );
  });

/** One that names no protocol is for tcp, whatever ProxyDefaults say: agent/consul/discoverychain/compile.go (recordServiceProtocol). */
const protocolOf = ({ spec }: KubeObject): string => (textOf(fieldsOf(spec)['protocol']) || 'tcp').toLowerCase();

const otherProtocol = (cache: ObjectCache, target: Target, { stable, canary }: Services): readonly Finding[] => {
  const defaults = listIn(cache, listRef(DEFAULTS, target.namespace));
  const [own, copy] = [defaults.find(isFor(stable)), defaults.find(isFor(canary))];
  if (own === undefined || copy === undefined || protocolOf(own) === protocolOf(copy)) return [];
  return [
    mismatch('consul-protocol-mismatch', target, {
      kind: DEFAULTS.kind,
      name: copy.metadata.name,
      fact: `gives service ${canary} the protocol ${protocolOf(copy)}, and service ${stable} has ${protocolOf(own)}`,
      consequence: 'Consul takes no splitter between two protocols',
      advice: `write \`protocol: ${protocolOf(own)}\` for both`,
    }),
  ];
};

const sourcesOf = ({ spec }: KubeObject): readonly Fields[] => listOf(fieldsOf(spec)['sources']).map(fieldsOf);

/** What the canary calls knows it by its own name: agent/structs/config_entry_intentions.go (SourceIntention). */
const asCaller = (cache: ObjectCache, target: Target, { stable, canary }: Services): readonly Finding[] =>
  listIn(cache, listRef(INTENTIONS, target.namespace)).flatMap((intentions) => {
    const names = sourcesOf(intentions).map(({ name }) => name);
    if (!names.includes(stable) || names.includes(canary)) return [];
    return [
      mismatch('consul-config-mismatch', target, {
        kind: INTENTIONS.kind,
        name: intentions.metadata.name,
        fact: `has a rule for calls by service ${stable}, and none for those by the canary's`,
        consequence: 'the canary could be refused what stable may call, or the other way round',
        advice: `add the same source with \`name: ${canary}\`; it can stay`,
      }),
    ];
  });

/**
 * The hash chooses among the pods of one service, after the weights have chosen the service: agent/xds/routes.go
 * (makeRouteActionForSplitter) does not tell Envoy to use it for both.
 */
const hashed = (cache: ObjectCache, target: Target, { stable }: Services): readonly Finding[] =>
  listIn(cache, listRef(RESOLVER, target.namespace))
    .filter(isFor(stable))
    .filter(({ spec }) =>
      ['ring_hash', 'maglev'].includes(textOf(fieldsOf(fieldsOf(spec)['loadBalancer'])['policy']) ?? ''),
    )
    .map(({ metadata: { name } }) =>
      mismatch('mesh-consistent-hash', target, {
        kind: RESOLVER.kind,
        name,
        fact: 'holds each caller on one pod by a hash, and nothing holds them on one version',
        consequence: 'beside the canary, requests of one caller go to both',
        advice: 'see that no pod alone remembers what a user did before',
      }),
    );

/** Settings of Consul that name stable's service. */
export const findConsul = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const { router, service, canaryService } = target;
  if (router !== 'consul' || service === null || canaryService === null) return [];
  const services = { stable: service, canary: canaryService };
  return [ofStableAlone, otherProtocol, asCaller, hashed].flatMap((find) => find(cache, target, services));
};
