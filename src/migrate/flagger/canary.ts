import { alertRow } from '../alerts.ts';
import { APPROVAL, BEFORE_USERS } from '../course.ts';
import { at, entryIn, type Field, isGiven, isOn, itemsOf, type Source, specOf, textAt } from '../read/field.ts';
import { ALERT_PROVIDER, named } from '../read/sources.ts';
import {
  appsOf,
  deploymentRows,
  namespaceRow,
  notRead,
  otherWorkload,
  partial,
  type Release,
  type World,
} from '../release.ts';
import {
  becomes,
  becomesDuration,
  byHand,
  carried,
  changed,
  type Fates,
  fatesIn,
  type Inputs,
  lost,
  type Row,
} from '../row.ts';
import { isLoadTest, loadRows } from './load.ts';
import { metricRows } from './metrics.ts';
import { apexOf, providerOf, routeRows } from './provider.ts';
import { stepRows } from './steps.ts';

const MOVE_TEST_ADVICE = 'Move this test to a Job or workflow, and add it to `checks`';
const GATE_WEBHOOK_NOTE = `The gate webhook is not called. ${APPROVAL}`;

/** The report note for each `type` of Flagger webhook. Source: flagger 1.44.0, pkg/controller/scheduler_hooks.go. */
const WEBHOOK_MAPPINGS: Readonly<Record<string, readonly [make: typeof byHand, text: string]>> = {
  'confirm-rollout': [byHand, BEFORE_USERS],
  'pre-rollout': [byHand, `${MOVE_TEST_ADVICE}, with \`at: start\`.`],
  rollout: [byHand, `${MOVE_TEST_ADVICE}. It runs at each weight.`],
  'confirm-traffic-increase': [changed, `${GATE_WEBHOOK_NOTE} The first weight needs no approval.`],
  'confirm-promotion': [changed, GATE_WEBHOOK_NOTE],
  'post-rollout': [byHand, 'Call it from a step after the release, using `if: always()` and the `status` output.'],
  rollback: [byHand, 'The webhook is not called. Have that system send `/canary abort` or `command: abort`.'],
};

/**
 * Matches a plain `curl` GET, optionally piped to `grep` for a word in the response. URLs with parameters do not match,
 * because a parameter may hold a token.
 */
const SIMPLE_CURL_PATTERN =
  /^curl(?: +-[sSf]+)* +http:\/\/([a-z0-9-]+)[a-z0-9.-]*(?::(\d+))?(\/[\w/.-]*)?(?: *\| *grep(?: -q)? +(\w+))?$/;

const convertFlaggerWebhook = (hook: Field, canaryService: string): readonly Row[] => {
  const type = textAt(hook, 'type') || 'rollout';
  if (type === 'event') return [alertRow(hook, type)];
  const command = ['rollout', 'pre-rollout'].includes(type) ? textAt(hook, 'metadata', 'cmd') : '';
  const servicePort = textAt(specOf(hook.source), 'service', 'port');
  const [, host, port = servicePort, path = '/', body] = SIMPLE_CURL_PATTERN.exec(command) ?? [];
  if (host === canaryService && port === servicePort) {
    const checks = [{ path, ...(body === undefined ? {} : { body }) }];
    return [
      changed(
        hook,
        'Converted to `checks`. The canary pods are probed at the start and at each weight, which needs `get` on `pods/proxy`.',
        { checks },
      ),
    ];
  }
  const mapping = entryIn(WEBHOOK_MAPPINGS, type);
  return mapping === undefined ? [] : [mapping[0](hook, mapping[1])];
};

const convertFlaggerWebhooks = (analysis: Field, canaryService: string, provider: string): readonly Row[] => {
  const hooks = itemsOf(at(analysis, 'webhooks'));
  return [
    ...hooks.filter((hook) => !isLoadTest(hook)).flatMap((hook) => convertFlaggerWebhook(hook, canaryService)),
    ...loadRows(hooks.filter(isLoadTest), provider),
  ];
};

const convertFlaggerAlerts = (analysis: Field, { sources }: World): readonly Row[] =>
  itemsOf(at(analysis, 'alerts')).flatMap((alert) => {
    const name = textAt(alert, 'providerRef', 'name');
    const provider = named(
      sources,
      alert.source,
      ALERT_PROVIDER,
      name,
      textAt(alert, 'providerRef', 'namespace') || undefined,
    );
    if (provider === null) return [notRead(alert, ALERT_PROVIDER.kind, name)];
    const spec = specOf(provider);
    return [
      alertRow(at(spec, 'type'), textAt(spec, 'type')),
      ...fatesIn(spec, [
        ['address secretRef channel', carried, 'Not read. A repository secret holds the destination.'],
        ['username', lost, "Messages use the webhook's own name."],
        ['proxy', byHand, 'Set `HTTPS_PROXY` on the job.'],
      ]),
      ...fatesIn(alert, [
        ['name providerRef', carried, 'See its AlertProvider.'],
        ['severity', lost, 'Notifications cannot be filtered by severity.'],
      ]),
    ];
  });

// The Canary's fields are defined in flagger 1.44.0, pkg/apis/flagger/v1beta1/canary.go.
const SPEC_FIELD_MAPPINGS: Fates = [
  [
    'autoscalerRef.apiVersion autoscalerRef.kind autoscalerRef.name',
    carried,
    'The autoscaler is discovered and held during the rollout.',
  ],
  [
    'autoscalerRef.primaryScalerQueries autoscalerRef.primaryScalerReplicas',
    byHand,
    "There is no primary with its own autoscaler. Before the cutover, copy these values to your autoscaler, adapted to the Deployment's pods.",
  ],
  ['upstreamRef', byHand, "Add these settings to your Service's Upstream."],
  ['revertOnDeletion', carried, 'Not needed, because nothing stays in the cluster.'],
];

const SERVICE_FIELD_MAPPINGS: Fates = [
  [
    'port portName targetPort appProtocol trafficDistribution portDiscovery headless apex',
    byHand,
    'Flagger generated the Service from this. Add the Service to your manifests.',
  ],
  [
    'timeout backendTimeout gateways gatewayRefs hosts delegation trafficPolicy match rewrite retries headers mirror corsPolicy meshName backends',
    byHand,
    'Flagger generated the route from this. Add the route to your manifests. The action only changes its weights.',
  ],
  ['primary canary unmanagedMetadata', lost, "There is no primary, and the canary's Service is a copy of yours."],
];

const ANALYSIS_FIELD_MAPPINGS: Fates = [
  ['stepWeightPromotion', changed, 'Traffic returns to the updated stable in two analysed steps, 20% and 100%.'],
  ['primaryReadyThreshold canaryReadyThreshold', lost, 'The ready threshold is not configurable.'],
];

/** Flagger's v1alpha3 API calls this field `canaryAnalysis` instead of `analysis`. */
export const analysisOf = (spec: Field): Field =>
  at(spec, isGiven(at(spec, 'analysis')) || !isGiven(at(spec, 'canaryAnalysis')) ? 'analysis' : 'canaryAnalysis');

const convertBooleanField = (field: Field, text: string, inputs: Inputs = {}): readonly Row[] =>
  isGiven(field) ? [isOn(field) ? { ...changed(field, text), inputs } : carried(field, 'Disabled.')] : [];

const convertCanarySpec = (spec: Field, context: World): readonly Row[] => {
  const target = at(spec, 'targetRef');
  const deployment = textAt(target, 'name');
  if (deployment === '') return [partial(spec, '`targetRef`')];
  const isKnative = textAt(target, 'apiVersion').startsWith('serving.knative.dev/');
  const unsupportedRow = isKnative ? null : otherWorkload(target);
  if (unsupportedRow !== null) return [unsupportedRow];
  const provider = isKnative ? 'knative' : providerOf(spec, context.sources);
  const [analysis, deadline] = [analysisOf(spec), at(spec, 'progressDeadlineSeconds')];
  const services = [apexOf(spec), `${apexOf(spec)}-canary`];
  const names = {
    deployment,
    services,
    apps: appsOf(spec.source, deployment, context),
    labels: {},
    canaryService: `${apexOf(spec)}-canary`,
    byPods: provider === 'kubernetes',
    isSwitch: provider === 'kubernetes',
  };
  return [
    ...deploymentRows(target, context, isKnative ? 'ksvc/' : ''),
    namespaceRow(spec.source),
    ...routeRows(spec, provider),
    ...(isGiven(deadline)
      ? becomesDuration(deadline, 'ready-timeout')
      : [becomes(deadline, { 'ready-timeout': '10m' })]),
    ...convertBooleanField(
      at(spec, 'suspend'),
      'Flagger is suspended, but the workflow will release unless you disable it.',
    ),
    ...convertBooleanField(
      at(spec, 'skipAnalysis'),
      'Converted to `skip-analysis: true`. The new version gets all traffic once its pods are ready, without steps, approvals or checks. Remove it to run the converted analysis.',
      { 'skip-analysis': 'true' },
    ),
    ...fatesIn(spec, SPEC_FIELD_MAPPINGS),
    ...fatesIn(at(spec, 'service'), SERVICE_FIELD_MAPPINGS),
    ...fatesIn(analysis, ANALYSIS_FIELD_MAPPINGS),
    ...stepRows(analysis, provider),
    ...metricRows({ spec, analysis, provider, world: context, names }),
    ...convertFlaggerWebhooks(analysis, `${apexOf(spec)}-canary`, provider),
    ...convertFlaggerAlerts(analysis, context),
  ];
};

export const fromCanary = (source: Source, context: World): Release => ({
  tool: 'Flagger',
  field: specOf(source),
  rows: convertCanarySpec(specOf(source), context),
});
