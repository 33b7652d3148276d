import { downgradeAllowedErrors } from '../base/findings/allow.ts';
import { type Finding, hasErrors, type ReportFinding, reportTo } from '../base/findings/finding.ts';
import { asBuiltInKind, type PodTemplate } from '../base/kube/built-in.ts';
import { truncateNameWithHash } from '../base/kube/fencing-tokens.ts';
import { getImageRepository } from '../base/kube/image-name.ts';
import { DEPLOYMENT, POD } from '../base/kube/objects.ts';
import { formatRolesPerNamespace } from '../base/kube/rbac.ts';
import { createListRef, createObjectRef, formatObjectRef } from '../base/kube/refs.ts';
import type { FirstRelease, ReleaseSubject } from '../base/model/outcome.ts';
import { asRecord } from '../base/util/shape.ts';
import { type Json, ok, problem, type Result } from '../base/util/units.ts';
import type { PreparedFirstRelease } from '../core/rollout/run.ts';
import { toApiErrorFinding } from './rules/cluster/api-errors.ts';
import { checkPodTemplate, type TemplateCheckInput, withManifestLocationAdvice } from './target/validate-references.ts';

const MAX_POD_NAME_LENGTH = 63;

/** Checks a Deployment that does not exist yet. Routes and metrics are skipped, because there is no canary analysis. */
export const checkFirstRelease = async (
  input: TemplateCheckInput,
  firstRelease: Omit<PreparedFirstRelease, 'kind'>,
  allow: readonly string[] = [],
): Promise<PreparedFirstRelease | { readonly kind: 'rejected'; readonly findings: readonly Finding[] }> => {
  const { newVersion } = firstRelease.request;
  const template = newVersion.kind === 'manifest' ? newVersion.template : null;
  if (template === null || hasErrors(firstRelease.findings))
    return { kind: 'rejected', findings: firstRelease.findings };
  const appFindings: Finding[] = [];
  await checkAppAlreadyRunning(input, firstRelease.request.deployment, template, reportTo(appFindings));
  const findings = [...firstRelease.findings, ...downgradeAllowedErrors(appFindings, allow)];
  await checkPodTemplate(input, template, reportTo(findings));
  const dryRun = await dryRunPodOfNewDeployment(input, firstRelease.request.deployment, template);
  if (!dryRun.ok) findings.push(withManifestLocationAdvice(dryRun.problem, input.spec.manifest));
  return hasErrors(findings) ? { kind: 'rejected', findings } : { ...firstRelease, kind: 'first', findings };
};

/**
 * Dry-runs a pod of the new Deployment. The API server accepts a Deployment even if admission would reject its pods, so
 * a dry run of the Deployment alone would miss that error.
 */
const dryRunPodOfNewDeployment = async (
  { cluster, namespace, signal }: TemplateCheckInput,
  deployment: string,
  template: Json,
): Promise<Result<null, Finding>> => {
  const name = truncateNameWithHash(`${deployment}-sample`, MAX_POD_NAME_LENGTH);
  const { metadata, spec } = asRecord(template);
  const ref = createObjectRef(POD, namespace, name);
  const body = {
    apiVersion: POD.apiVersion,
    kind: POD.kind,
    metadata: { ...asRecord(metadata), name, namespace },
    spec,
  } as Json;
  const response = await cluster.send(
    { verb: 'create', ref, contentType: 'application/json', body },
    { dryRun: true, signal },
  );
  return response.kind === 'ok' ? ok(null) : problem(toApiErrorFinding(response, formatObjectRef(ref), cluster.server));
};

/** Builds the outcome of `command: plan` for a first release, which writes nothing. */
export const buildFirstReleasePlan = (
  { createRequest, findings, permissions }: PreparedFirstRelease,
  subject: ReleaseSubject,
  rolloutId: string,
): FirstRelease => ({
  kind: 'first-release',
  status: 'planned',
  reason: {
    code: 'planned',
    text: `${formatObjectRef(createRequest.ref)} does not exist. It would be created from the manifest without canary steps, because there is no stable version to compare with.`,
    metric: null,
  },
  subject,
  rolloutId,
  times: null,
  findings,
  role: formatRolesPerNamespace(permissions, createRequest.ref.namespace),
});

/**
 * Matches the release name that `helm template` uses by default. See helm/helm, pkg/cmd/template.go,
 * `client.ReleaseName`.
 */
const HELM_DEFAULT_RELEASE_NAME = /^release-name(?:-|$)/;
const MAX_NAMED_DEPLOYMENTS = 3;

/** Treats the first container as the app, because many different apps share the same sidecars. */
const getAppImageRepository = (template: PodTemplate | undefined): string =>
  getImageRepository(template?.spec?.containers[0]?.image ?? '');

/**
 * Reports a first release whose image already runs in a Deployment with another name. That is normal for a worker next
 * to its web app.
 *
 * It can also mean that the manifest was rendered with the wrong values, so that users would stay on the old version.
 * Helm's default release name is a sign of that mistake, and is rejected unless the `allow` input accepts it.
 */
const checkAppAlreadyRunning = async (
  { cluster, namespace, signal }: TemplateCheckInput,
  deployment: string,
  template: unknown,
  report: ReportFinding,
): Promise<void> => {
  // The dry run has already validated the pod template, so the cast is safe.
  const appRepository = getAppImageRepository(template as PodTemplate);
  const response = await cluster.list(createListRef(DEPLOYMENT, namespace), signal);
  const names = (response.kind === 'ok' ? response.value : [])
    .filter((object) => getAppImageRepository(asBuiltInKind('Deployment', object).spec?.template) === appRepository)
    .map(({ metadata }) => metadata.name);
  if (names.length === 0) return;
  const hasHelmDefaultName =
    HELM_DEFAULT_RELEASE_NAME.test(deployment) && !names.some((name) => HELM_DEFAULT_RELEASE_NAME.test(name));
  const message = `Deployment ${deployment} is new, but the same app already runs as ${names.slice(0, MAX_NAMED_DEPLOYMENTS).join(', ')}, which this release does not update.`;
  if (hasHelmDefaultName) {
    const advice =
      "`release-name` is Helm's default release name. Render the chart with `helm template RELEASE CHART`.";
    report('helm-release-name', { where: 'manifest', message, advice, allow: 'release-name' });
  } else {
    const advice = 'To update the existing Deployment, use its name in the manifest.';
    report('app-already-running', { where: 'manifest', message, advice });
  }
};
