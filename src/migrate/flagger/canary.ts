import { convertAlertProvider } from '../alerts.ts';
import { getSpecField, type SourceField, type SourceObject } from '../read/field.ts';
import { ALERT_PROVIDER_KIND, findReferencedSource } from '../read/sources.ts';
import {
  buildIncompleteObjectRow,
  buildMissingReferenceRow,
  checkWorkloadKindSupported,
  convertDeploymentReference,
  convertProgressDeadline,
  convertSourceNamespace,
  listSelectorLabelValues,
  type MigrationContext,
  type SourceRelease,
} from '../release.ts';
import { applyFieldMappings, type FieldMappings, Row, type StepInputValues } from '../row.ts';
import { convertFlaggerMetrics } from './metrics.ts';
import { convertFlaggerRouting, detectFlaggerMeshProvider, getApexServiceName } from './provider.ts';
import { convertFlaggerSteps } from './steps.ts';
import { convertFlaggerWebhooks } from './webhooks.ts';

const convertFlaggerAlerts = (analysis: SourceField, { sources }: MigrationContext): readonly Row[] =>
  analysis.items('alerts').flatMap((alert) => {
    const name = alert.text('providerRef', 'name');
    const provider = findReferencedSource(
      sources,
      alert.source,
      ALERT_PROVIDER_KIND,
      name,
      alert.text('providerRef', 'namespace') || undefined,
    );
    if (provider === null) return [buildMissingReferenceRow(alert, ALERT_PROVIDER_KIND.kind, name)];
    const spec = getSpecField(provider);
    return [
      convertAlertProvider(spec.get('type'), spec.text('type')),
      ...applyFieldMappings(spec, [
        ['address secretRef channel', Row.converted, 'Not read. A repository secret holds the destination.'],
        ['username', Row.unsupported, "Messages use the webhook's own name."],
        ['proxy', Row.manual, 'Set `HTTPS_PROXY` on the job.'],
      ]),
      ...applyFieldMappings(alert, [
        ['name providerRef', Row.converted, 'See its AlertProvider.'],
        ['severity', Row.unsupported, 'Notifications cannot be filtered by severity.'],
      ]),
    ];
  });

// The Canary's fields are defined in flagger 1.44.0, pkg/apis/flagger/v1beta1/canary.go.
const SPEC_FIELD_MAPPINGS: FieldMappings = [
  [
    'autoscalerRef.apiVersion autoscalerRef.kind autoscalerRef.name',
    Row.converted,
    'The autoscaler is discovered and held during the rollout.',
  ],
  [
    'autoscalerRef.primaryScalerQueries autoscalerRef.primaryScalerReplicas',
    Row.manual,
    "There is no primary with its own autoscaler. Before the cutover, copy these values to your autoscaler, adapted to the Deployment's pods.",
  ],
  ['upstreamRef', Row.manual, "Add these settings to your Service's Upstream."],
  ['revertOnDeletion', Row.converted, 'Not needed, because nothing stays in the cluster.'],
];

const SERVICE_FIELD_MAPPINGS: FieldMappings = [
  [
    'port portName targetPort appProtocol trafficDistribution portDiscovery headless apex',
    Row.manual,
    'Flagger generated the Service from this. Add the Service to your manifests.',
  ],
  [
    'timeout backendTimeout gateways gatewayRefs hosts delegation trafficPolicy match rewrite retries headers mirror corsPolicy meshName backends',
    Row.manual,
    'Flagger generated the route from this. Add the route to your manifests. The action only changes its weights.',
  ],
  [
    'primary canary unmanagedMetadata',
    Row.unsupported,
    "There is no primary, and the canary's Service is a copy of yours.",
  ],
];

const ANALYSIS_FIELD_MAPPINGS: FieldMappings = [
  ['stepWeightPromotion', Row.changed, 'Traffic returns to the updated stable in two analysed steps, 20% and 100%.'],
  ['primaryReadyThreshold canaryReadyThreshold', Row.unsupported, 'The ready threshold is not configurable.'],
];

/** Flagger's v1alpha3 API calls this field `canaryAnalysis` instead of `analysis`. */
export const getCanaryAnalysisField = (spec: SourceField): SourceField => {
  const analysis = spec.get('analysis');
  const legacyAnalysis = spec.get('canaryAnalysis');
  return !analysis.isSet() && legacyAnalysis.isSet() ? legacyAnalysis : analysis;
};

const convertBooleanField = (field: SourceField, text: string, addedInputs: StepInputValues = {}): readonly Row[] => {
  if (!field.isSet()) return [];
  if (!field.isTrue()) return [Row.converted(field, 'Disabled.')];
  return [{ ...Row.changed(field, text), addedInputs }];
};

const convertCanarySpec = (spec: SourceField, context: MigrationContext): readonly Row[] => {
  const target = spec.get('targetRef');
  const deployment = target.text('name');
  if (deployment === '') return [buildIncompleteObjectRow(spec, '`targetRef`')];
  const isKnative = target.text('apiVersion').startsWith('serving.knative.dev/');
  const unsupportedRow = isKnative ? null : checkWorkloadKindSupported(target);
  if (unsupportedRow !== null) return [unsupportedRow];
  const provider = isKnative ? 'knative' : detectFlaggerMeshProvider(spec, context.sources);
  const analysis = getCanaryAnalysisField(spec);
  const canaryService = `${getApexServiceName(spec)}-canary`;
  const names = {
    deployment,
    services: [getApexServiceName(spec), canaryService],
    appLabelValues: listSelectorLabelValues(spec.source, deployment, context),
    canaryOnlyLabels: {},
    canaryService,
    sharesOneService: provider === 'kubernetes',
    switchesSelector: provider === 'kubernetes',
  };
  return [
    ...convertDeploymentReference(target, context, isKnative ? 'ksvc/' : ''),
    convertSourceNamespace(spec.source),
    ...convertFlaggerRouting(spec, provider),
    ...convertProgressDeadline(spec),
    ...convertBooleanField(
      spec.get('suspend'),
      'Flagger is suspended, but the workflow will release unless you disable it.',
    ),
    ...convertBooleanField(
      spec.get('skipAnalysis'),
      'Converted to `skip-analysis: true`. The new version gets all traffic once its pods are ready, without steps, approvals or checks. Remove it to run the converted analysis.',
      { 'skip-analysis': 'true' },
    ),
    ...applyFieldMappings(spec, SPEC_FIELD_MAPPINGS),
    ...applyFieldMappings(spec.get('service'), SERVICE_FIELD_MAPPINGS),
    ...applyFieldMappings(analysis, ANALYSIS_FIELD_MAPPINGS),
    ...convertFlaggerSteps(analysis, provider),
    ...convertFlaggerMetrics({ spec, analysis, provider, migrationContext: context, names }),
    ...convertFlaggerWebhooks(analysis, canaryService, provider),
    ...convertFlaggerAlerts(analysis, context),
  ];
};

export const convertFlaggerCanary = (source: SourceObject, context: MigrationContext): SourceRelease => ({
  tool: 'Flagger',
  field: getSpecField(source),
  rows: convertCanarySpec(getSpecField(source), context),
});
