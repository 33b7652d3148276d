import { convertAlertProvider } from '../alerts.ts';
import {
  getSpecField,
  getSubfield,
  isFieldSet,
  isFieldTrue,
  listFieldItems,
  readFieldText,
  type SourceField,
  type SourceObject,
} from '../read/field.ts';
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
import {
  applyFieldMappings,
  buildChangedBehaviourRow,
  buildConvertedFieldRow,
  buildManualStepRow,
  buildUnsupportedFieldRow,
  type ConversionRow,
  type FieldMappings,
  type StepInputValues,
} from '../row.ts';
import { convertFlaggerMetrics } from './metrics.ts';
import { convertFlaggerRouting, detectFlaggerMeshProvider, getApexServiceName } from './provider.ts';
import { convertFlaggerSteps } from './steps.ts';
import { convertFlaggerWebhooks } from './webhooks.ts';

const convertFlaggerAlerts = (analysis: SourceField, { sources }: MigrationContext): readonly ConversionRow[] =>
  listFieldItems(getSubfield(analysis, 'alerts')).flatMap((alert) => {
    const name = readFieldText(alert, 'providerRef', 'name');
    const provider = findReferencedSource(
      sources,
      alert.source,
      ALERT_PROVIDER_KIND,
      name,
      readFieldText(alert, 'providerRef', 'namespace') || undefined,
    );
    if (provider === null) return [buildMissingReferenceRow(alert, ALERT_PROVIDER_KIND.kind, name)];
    const spec = getSpecField(provider);
    return [
      convertAlertProvider(getSubfield(spec, 'type'), readFieldText(spec, 'type')),
      ...applyFieldMappings(spec, [
        ['address secretRef channel', buildConvertedFieldRow, 'Not read. A repository secret holds the destination.'],
        ['username', buildUnsupportedFieldRow, "Messages use the webhook's own name."],
        ['proxy', buildManualStepRow, 'Set `HTTPS_PROXY` on the job.'],
      ]),
      ...applyFieldMappings(alert, [
        ['name providerRef', buildConvertedFieldRow, 'See its AlertProvider.'],
        ['severity', buildUnsupportedFieldRow, 'Notifications cannot be filtered by severity.'],
      ]),
    ];
  });

// The Canary's fields are defined in flagger 1.44.0, pkg/apis/flagger/v1beta1/canary.go.
const SPEC_FIELD_MAPPINGS: FieldMappings = [
  [
    'autoscalerRef.apiVersion autoscalerRef.kind autoscalerRef.name',
    buildConvertedFieldRow,
    'The autoscaler is discovered and held during the rollout.',
  ],
  [
    'autoscalerRef.primaryScalerQueries autoscalerRef.primaryScalerReplicas',
    buildManualStepRow,
    "There is no primary with its own autoscaler. Before the cutover, copy these values to your autoscaler, adapted to the Deployment's pods.",
  ],
  ['upstreamRef', buildManualStepRow, "Add these settings to your Service's Upstream."],
  ['revertOnDeletion', buildConvertedFieldRow, 'Not needed, because nothing stays in the cluster.'],
];

const SERVICE_FIELD_MAPPINGS: FieldMappings = [
  [
    'port portName targetPort appProtocol trafficDistribution portDiscovery headless apex',
    buildManualStepRow,
    'Flagger generated the Service from this. Add the Service to your manifests.',
  ],
  [
    'timeout backendTimeout gateways gatewayRefs hosts delegation trafficPolicy match rewrite retries headers mirror corsPolicy meshName backends',
    buildManualStepRow,
    'Flagger generated the route from this. Add the route to your manifests. The action only changes its weights.',
  ],
  [
    'primary canary unmanagedMetadata',
    buildUnsupportedFieldRow,
    "There is no primary, and the canary's Service is a copy of yours.",
  ],
];

const ANALYSIS_FIELD_MAPPINGS: FieldMappings = [
  [
    'stepWeightPromotion',
    buildChangedBehaviourRow,
    'Traffic returns to the updated stable in two analysed steps, 20% and 100%.',
  ],
  ['primaryReadyThreshold canaryReadyThreshold', buildUnsupportedFieldRow, 'The ready threshold is not configurable.'],
];

/** Flagger's v1alpha3 API calls this field `canaryAnalysis` instead of `analysis`. */
export const getCanaryAnalysisField = (spec: SourceField): SourceField => {
  const analysis = getSubfield(spec, 'analysis');
  const legacyAnalysis = getSubfield(spec, 'canaryAnalysis');
  return !isFieldSet(analysis) && isFieldSet(legacyAnalysis) ? legacyAnalysis : analysis;
};

const convertBooleanField = (
  field: SourceField,
  text: string,
  inputs: StepInputValues = {},
): readonly ConversionRow[] => {
  if (!isFieldSet(field)) return [];
  if (!isFieldTrue(field)) return [buildConvertedFieldRow(field, 'Disabled.')];
  return [{ ...buildChangedBehaviourRow(field, text), inputs }];
};

const convertCanarySpec = (spec: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const target = getSubfield(spec, 'targetRef');
  const deployment = readFieldText(target, 'name');
  if (deployment === '') return [buildIncompleteObjectRow(spec, '`targetRef`')];
  const isKnative = readFieldText(target, 'apiVersion').startsWith('serving.knative.dev/');
  const unsupportedRow = isKnative ? null : checkWorkloadKindSupported(target);
  if (unsupportedRow !== null) return [unsupportedRow];
  const provider = isKnative ? 'knative' : detectFlaggerMeshProvider(spec, context.sources);
  const analysis = getCanaryAnalysisField(spec);
  const canaryService = `${getApexServiceName(spec)}-canary`;
  const names = {
    deployment,
    services: [getApexServiceName(spec), canaryService],
    apps: listSelectorLabelValues(spec.source, deployment, context),
    labels: {},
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
      getSubfield(spec, 'suspend'),
      'Flagger is suspended, but the workflow will release unless you disable it.',
    ),
    ...convertBooleanField(
      getSubfield(spec, 'skipAnalysis'),
      'Converted to `skip-analysis: true`. The new version gets all traffic once its pods are ready, without steps, approvals or checks. Remove it to run the converted analysis.',
      { 'skip-analysis': 'true' },
    ),
    ...applyFieldMappings(spec, SPEC_FIELD_MAPPINGS),
    ...applyFieldMappings(getSubfield(spec, 'service'), SERVICE_FIELD_MAPPINGS),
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
