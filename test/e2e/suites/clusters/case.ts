import {
  type ActionInputs,
  type ActionRun,
  formatLogTail,
  type RunningAction,
  startAction,
} from '../../harness/action.ts';
import { readAuditEvents, selectWriteEvents } from '../../harness/audit.ts';
import { type E2eCase, expectRunStatus, expectStablePromoted } from '../../harness/case.ts';
import type { KubernetesFeature } from '../../harness/features.ts';
import type { KubeObject } from '../../harness/json.ts';
import { expectNoLeftoverObjects } from '../../harness/leftovers.ts';
import { buildImageRef } from '../../harness/objects.ts';
import type { Semaphore } from '../../harness/semaphore.ts';
import {
  buildShortReleaseInputs,
  deployShop,
  type E2eShop,
  type E2eShopOptions,
  type SuiteContext,
  waitForPrometheusSamples,
} from '../../harness/shop.ts';
import {
  createGatewayHttpSender,
  formatLostRequests,
  listLostRequestsSince,
  startUserTraffic,
  waitUntilAppResponds,
} from '../../harness/traffic.ts';
import type { RequestSender } from '../../stack/senders.ts';
import {
  ALL_SNAPSHOT_KINDS,
  buildStandardShopObjects,
  expectExistingObjectsUnchanged,
  snapshotAllKinds,
} from './surroundings.ts';

/**
 * The context of one case of the `clusters` suite. Its assertions carry the case's name, and it has its own namespace.
 */
export interface ClusterCaseContext extends SuiteContext {
  readonly namespace: string;
  /** Limits how many releases run under load at the same time. */
  readonly gate: Semaphore;
}

/** A case's row in the suite's results table. */
export interface ClusterCaseOutcome {
  /** The action's behaviour, such as `rejects the release before the first write`. */
  readonly behaviour: string;
  /** The result of the run, such as "rejected `policy-mismatch`" or `promoted, 0 of 5210 lost`. */
  readonly outcome: string;
  /** The override that the case tried, such as an `allow` entry, and its result. Empty if it tried none. */
  readonly override: string;
}

export interface ClusterCase {
  /** The name of the cluster check in `src/` that the case covers. */
  readonly check: string;
  /**
   * A kebab-case name of at most 40 characters that is unique in the suite. `--only` selects by it, and the case's
   * namespace is `clusters-NAME`.
   */
  readonly name: string;
  /** A description of the objects in the cluster, for the results table. */
  readonly description: string;
  /**
   * True if the short form runs the case too, because only a real API server or its controllers can show the behaviour.
   */
  readonly isShort?: boolean;
  /** A feature for lack of which `--oldest` leaves the case out. */
  readonly needs?: KubernetesFeature;
  readonly run: (context: ClusterCaseContext) => Promise<ClusterCaseOutcome>;
}

/** The shop and the other objects that a case creates next to it. */
export interface ClusterSetup extends E2eShopOptions {
  /** The shop's objects. Defaults to those of the standard shop. */
  readonly objects?: readonly KubeObject[];
  /** Objects of other owners, which are created first. Their kinds must be listed in test/e2e/harness/kinds.ts. */
  readonly foreign?: readonly KubeObject[];
  /** Inputs added to those of a short release of the image `checkout:2.0`. An empty string removes an input. */
  readonly inputs?: ActionInputs;
  /** The files to write to the workspace, by name. */
  readonly files?: Readonly<Record<string, string>>;
}

export interface RejectionSetup extends ClusterSetup {
  readonly reasonCode: string;
  /** Texts that must all appear in the action's output. */
  readonly text: string | readonly string[];
  /** A text that must not appear in the action's output. */
  readonly absentText?: string;
  /** The action's behaviour, for the results table. Defaults to `rejects the release before the first write`. */
  readonly behaviour?: string;
  /** An `allow` entry. If set, `plan` then runs with it, and must succeed with a warning that has the same texts. */
  readonly allow?: string;
}

export interface ReleaseSetup extends ClusterSetup {
  /** The tag of the new image. A tag that contains `bad` answers half of the requests with 500. */
  readonly version: string;
  readonly expect: 'promoted' | 'rolled-back';
  /** How the action handles the check's subject, for the results table. */
  readonly behaviour: string;
  /** Defaults to `completed` for a promotion, and to `metric-failed` for a rollback. */
  readonly reasonCode?: string;
  /** Texts that must all appear in a warning or in the report. */
  readonly text?: string | readonly string[];
  /** Objects (`Kind/name`) that may differ afterwards, in addition to a promoted `Deployment/checkout`. */
  readonly except?: readonly string[];
  /** Whether a promoted stable must differ from its old spec only in the image. Defaults to true. */
  readonly onlyImage?: boolean;
  /** Creates the request sender, if users do not reach the shop through its host. */
  readonly sender?: (shop: E2eShop) => RequestSender;
  /** Runs concurrently with the release, for example to change an object. The case waits for it to finish. */
  readonly duringRelease?: (opened: E2eCase, action: RunningAction) => Promise<void>;
}

export interface ReleaseCaseResult {
  readonly outcome: ClusterCaseOutcome;
  readonly run: ActionRun;
  readonly opened: E2eCase;
}

const toTextList = (text: string | readonly string[] | undefined): readonly string[] =>
  typeof text === 'string' ? [text] : (text ?? []);

/** Builds the inputs of a short release for the `clusters` suite. */
export const buildClusterCaseInputs = (shop: E2eShop, { inputs = {} }: ClusterSetup): ActionInputs => ({
  ...buildShortReleaseInputs(shop, buildImageRef('checkout', '2.0'), 'checkout'),
  weights: '50',
  interval: '3s',
  drain: '2s',
  ...inputs,
});

const startActionWithFiles = (
  context: SuiteContext,
  inputs: ActionInputs,
  { files = {} }: ClusterSetup,
): RunningAction => startAction(inputs, context.github.url, null, {}, files);

/** Creates the namespace and all of the case's objects, without starting any traffic. */
export const createClusterSetup = (context: ClusterCaseContext, setup: ClusterSetup): Promise<E2eShop> => {
  const objects = setup.objects ?? buildStandardShopObjects(context.namespace);
  return deployShop(context, context.namespace, [...(setup.foreign ?? []), ...objects], setup);
};

/** Joins the `reason` output, the report and the log, which are the places where a user looks. */
const collectOutputText = (actionRun: ActionRun): string =>
  [actionRun.outputs['reason'] ?? '', actionRun.summary, actionRun.log].join('\n');

const expectOutputContains = ({ claims }: SuiteContext, actionRun: ActionRun, texts: readonly string[]): void => {
  const output = collectOutputText(actionRun);
  const missing = texts.filter((text) => !output.includes(text));
  if (texts.length === 0) return;
  claims.claim(
    `the output contains ${texts.map((text) => JSON.stringify(text)).join(', ')}`,
    missing.length === 0,
    missing.length === 0 ? 'found' : { missing, tail: formatLogTail(actionRun) },
  );
};

const expectNoApiWrites = ({ claims, stack }: SuiteContext, shop: E2eShop, label: string): void => {
  const writes = selectWriteEvents(readAuditEvents(stack.auditLog, shop.user)).map(({ verb, uri }) => `${verb} ${uri}`);
  claims.claim(
    `${label}: the action makes no API writes`,
    writes.length === 0,
    writes.length === 0 ? 'no write in the audit log' : writes,
  );
};

/**
 * Asserts that the release is rejected with the given reason before any write. If the case has an `allow` entry, also
 * asserts that `plan` then succeeds with a warning.
 */
export const runRejectionCase = async (
  context: ClusterCaseContext,
  rejection: RejectionSetup,
): Promise<ClusterCaseOutcome> => {
  const shop = await createClusterSetup(context, rejection);
  const before = await snapshotAllKinds(context, shop);
  // The case sends no traffic. Without metrics, pre-flight does not query stable's health.
  const inputs: ActionInputs = {
    ...buildClusterCaseInputs(shop, rejection),
    metrics: '',
    prometheus: '',
    ...rejection.inputs,
  };
  const actionRun = await startActionWithFiles(context, inputs, rejection).done;
  expectRunStatus(context, actionRun, 'rejected', rejection.reasonCode, 1);
  expectOutputContains(context, actionRun, toTextList(rejection.text));
  if (rejection.absentText !== undefined) {
    const isInOutput = collectOutputText(actionRun).includes(rejection.absentText);
    context.claims.claim(
      `the output does not contain "${rejection.absentText}"`,
      !isInOutput,
      isInOutput ? formatLogTail(actionRun) : 'not found',
    );
  }
  expectNoApiWrites(context, shop, 'rejected');
  const override =
    rejection.allow === undefined ? '' : await runPlanWithAllow(context, shop, inputs, rejection, rejection.allow);
  expectExistingObjectsUnchanged(context.claims, before, await snapshotAllKinds(context, shop), []);
  const behaviour = rejection.behaviour ?? 'rejects the release before the first write';
  return { behaviour, outcome: `rejected \`${actionRun.outputs['reason-code']}\``, override };
};

const runPlanWithAllow = async (
  context: ClusterCaseContext,
  shop: E2eShop,
  inputs: ActionInputs,
  rejection: RejectionSetup,
  allow: string,
): Promise<string> => {
  const actionRun = await startActionWithFiles(context, { ...inputs, allow, command: 'plan' }, rejection).done;
  expectRunStatus(context, actionRun, 'planned', 'planned', 0);
  expectOutputContains(context, actionRun, [...toTextList(rejection.text), `allowed by`]);
  expectNoApiWrites(context, shop, 'planned');
  return `\`allow: ${allow}\`: ${actionRun.outputs['status']}, with a warning`;
};

/** Creates the case's objects, and starts the traffic that runs from before the release until it has ended. */
const createSetupUnderLoad = async (context: ClusterCaseContext, setup: ReleaseSetup): Promise<E2eCase> => {
  const shop = await createClusterSetup(context, setup);
  const sender = setup.sender?.(shop) ?? createGatewayHttpSender(shop.host);
  await waitUntilAppResponds(sender);
  const rps = context.full ? 200 : 50;
  const traffic = startUserTraffic({ sender, rps, seed: `${context.seed} ${shop.namespace}` });
  await waitForPrometheusSamples(shop);
  return { shop, before: await snapshotAllKinds(context, shop), traffic };
};

/**
 * Asserts that no request failed, whether the rollout or a neighbouring object is to blame. A bad version's own
 * failures do not count.
 */
const expectNoLossOutsideBadVersion = async (
  context: ClusterCaseContext,
  { traffic }: E2eCase,
  { version }: ReleaseSetup,
): Promise<string> => {
  const report = await traffic.end();
  const badVersion = version.includes('bad') ? version : '';
  const lostRequests = listLostRequestsSince(traffic.answers, 0, badVersion);
  const lostCount = lostRequests.length + report.notSent;
  context.claims.figure({ kind: 'requests', sent: report.sent, lost: lostCount });
  const measured =
    badVersion === ''
      ? formatLostRequests(report)
      : `${lostCount} of ${report.sent} ${JSON.stringify(lostRequests.slice(0, 3))}`;
  context.claims.claim('no request is lost', lostCount === 0 && report.sent > 0, measured);
  return `${lostCount} of ${report.sent} lost`;
};

/**
 * Runs a release under load. Asserts that no request is lost, that other owners' objects are unchanged, and that
 * nothing is left behind.
 */
export const runReleaseUnderLoad = async (
  context: ClusterCaseContext,
  setup: ReleaseSetup,
): Promise<ReleaseCaseResult> => {
  const leaveGate = await context.gate.enter();
  try {
    const opened = await createSetupUnderLoad(context, setup);
    const { shop, before } = opened;
    const image = buildImageRef('checkout', setup.version);
    const inputs: ActionInputs = { ...buildClusterCaseInputs(shop, setup), image, ...setup.inputs };
    const action = startActionWithFiles(context, inputs, setup);
    const [actionRun] = await Promise.all([action.done, setup.duringRelease?.(opened, action)]);
    const lossText = await expectNoLossOutsideBadVersion(context, opened, setup);
    const isPromoted = setup.expect === 'promoted';
    const reasonCode = setup.reasonCode ?? (isPromoted ? 'completed' : 'metric-failed');
    expectRunStatus(context, actionRun, setup.expect, reasonCode, isPromoted ? 0 : 1);
    expectOutputContains(context, actionRun, toTextList(setup.text));
    await expectNoLeftoverObjects(context, shop, before, shop.namespace, ALL_SNAPSHOT_KINDS);
    const except = [...(isPromoted ? ['Deployment/checkout'] : []), ...(setup.except ?? [])];
    expectExistingObjectsUnchanged(context.claims, before, await snapshotAllKinds(context, shop), except);
    if (isPromoted && setup.onlyImage !== false) await expectStablePromoted(context, opened, 'checkout', image);
    const statusText =
      actionRun.outputs['status'] === 'rolled-back' ? 'rolled back' : (actionRun.outputs['status'] ?? 'no status');
    const override = inputs['allow'] ? `\`allow: ${inputs['allow'].replaceAll('\n', ', ')}\`` : '';
    return {
      outcome: { behaviour: setup.behaviour, outcome: `${statusText}, ${lossText}`, override },
      run: actionRun,
      opened,
    };
  } finally {
    leaveGate();
  }
};

/** Runs a release under load and returns only its outcome, for a case that has no further assertions. */
export const runReleaseCase = async (context: ClusterCaseContext, setup: ReleaseSetup): Promise<ClusterCaseOutcome> =>
  (await runReleaseUnderLoad(context, setup)).outcome;

/** Runs a release with an `allow` entry, for a setup that is rejected without it. */
export const runAllowedReleaseCase = (
  context: ClusterCaseContext,
  allow: string,
  setup: ReleaseSetup,
): Promise<ClusterCaseOutcome> => runReleaseCase(context, { ...setup, inputs: { ...setup.inputs, allow } });
