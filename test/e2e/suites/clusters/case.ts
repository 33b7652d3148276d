import { type ActionRun, type Inputs, type RunningAction, startAction, tailOf } from '../../harness/action.ts';
import { auditOf, writesOf } from '../../harness/audit.ts';
import { type Case, claimPromoted, claimStatus } from '../../harness/case.ts';
import type { Gate } from '../../harness/gate.ts';
import type { KubeObject } from '../../harness/json.ts';
import { imageOf } from '../../harness/objects.ts';
import { claimNothingLeft } from '../../harness/remains.ts';
import {
  type Context,
  openShop,
  releaseInputs,
  type Shop,
  type ShopOptions,
  untilMeasured,
} from '../../harness/shop.ts';
import { httpSender, lostSince, lostText, startTraffic, untilServed } from '../../harness/traffic.ts';
import type { Sender } from '../../stack/senders.ts';
import { ALL_KINDS, claimAllEqual, everything, shopObjects } from './surroundings.ts';

/**
 * The context of one case of the `clusters` suite. Its assertions carry the case's name, and it has its own namespace.
 */
export interface CheckContext extends Context {
  readonly namespace: string;
  /** Limits how many releases run under load at the same time. */
  readonly gate: Gate;
}

/** A case's row in the suite's results table. */
export interface Outcome {
  /** The action's behaviour, such as `refuses before the first write`. */
  readonly does: string;
  /** The result of the run, such as "refused `policy-mismatch`" or `promoted, 0 of 5210 lost`. */
  readonly outcome: string;
  /** The override that the case tried, such as an `allow` entry, and its result. Empty if it tried none. */
  readonly override: string;
}

export interface CheckCase {
  /** The name of the cluster check in `src/` that the case covers. */
  readonly check: string;
  /**
   * A kebab-case name of at most 40 characters that is unique in the suite. `--only` selects by it, and the case's
   * namespace is `clusters-NAME`.
   */
  readonly name: string;
  /** A description of the objects in the cluster, for the results table. */
  readonly what: string;
  /**
   * True if the short form runs the case too, because only a real API server or its controllers can show the behaviour.
   */
  readonly isShort?: boolean;
  readonly run: (context: CheckContext) => Promise<Outcome>;
}

/** The shop and the other objects that a case creates next to it. */
export interface Setting extends ShopOptions {
  /** The shop's objects. Defaults to those of the standard shop. */
  readonly objects?: readonly KubeObject[];
  /** Objects of other owners, which are created first. Their kinds must be listed in test/e2e/harness/kinds.ts. */
  readonly foreign?: readonly KubeObject[];
  /** Inputs added to those of a short release of the image `checkout:2.0`. An empty string removes an input. */
  readonly inputs?: Inputs;
  /** The files to write to the workspace, by name. */
  readonly files?: Readonly<Record<string, string>>;
}

export interface Refusal extends Setting {
  readonly reasonCode: string;
  /** Texts that must all appear in the action's output. */
  readonly text: string | readonly string[];
  /** A text that must not appear in the action's output. */
  readonly unsaid?: string;
  /** The action's behaviour, for the results table. Defaults to `refuses before the first write`. */
  readonly does?: string;
  /** An `allow` entry. If set, `plan` then runs with it, and must succeed with a warning that has the same texts. */
  readonly allow?: string;
}

export interface Release extends Setting {
  /** The tag of the new image. A tag that contains `bad` answers half of the requests with 500. */
  readonly version: string;
  readonly expect: 'promoted' | 'rolled-back';
  /** How the action handles the check's subject, for the results table. */
  readonly does: string;
  /** Defaults to `completed` for a promotion, and to `metric-failed` for a rollback. */
  readonly reasonCode?: string;
  /** Texts that must all appear in a warning or in the report. */
  readonly text?: string | readonly string[];
  /** Objects (`Kind/name`) that may differ afterwards, in addition to a promoted `Deployment/checkout`. */
  readonly except?: readonly string[];
  /** Whether a promoted stable must differ from its old spec only in the image. Defaults to true. */
  readonly onlyImage?: boolean;
  /** Creates the request sender, if users do not reach the shop through its host. */
  readonly sender?: (shop: Shop) => Sender;
  /** Runs concurrently with the release, for example to change an object. The case waits for it to finish. */
  readonly meanwhile?: (opened: Case, action: RunningAction) => Promise<void>;
}

export interface Released {
  readonly outcome: Outcome;
  readonly run: ActionRun;
  readonly opened: Case;
}

const toTextList = (text: string | readonly string[] | undefined): readonly string[] =>
  text === undefined ? [] : typeof text === 'string' ? [text] : text;

/** Builds the inputs of a short release for the `clusters` suite. */
export const inputsOf = (shop: Shop, { inputs = {} }: Setting): Inputs => ({
  ...releaseInputs(shop, imageOf('checkout', '2.0'), 'checkout'),
  weights: '50',
  interval: '3s',
  drain: '2s',
  ...inputs,
});

const startActionWithFiles = (context: Context, inputs: Inputs, { files = {} }: Setting): RunningAction =>
  startAction(inputs, context.github.url, null, {}, files);

/** Creates the namespace and all of the case's objects, without starting any traffic. */
export const openSetting = (context: CheckContext, setup: Setting): Promise<Shop> => {
  const objects = setup.objects ?? shopObjects(context.namespace);
  return openShop(context, context.namespace, [...(setup.foreign ?? []), ...objects], setup);
};

/** Joins the `reason` output, the report and the log, which are the places where a user looks. */
const collectOutputText = (actionRun: ActionRun): string =>
  [actionRun.outputs['reason'] ?? '', actionRun.summary, actionRun.log].join('\n');

const expectOutputContains = ({ claims }: Context, actionRun: ActionRun, texts: readonly string[]): void => {
  const output = collectOutputText(actionRun);
  const missing = texts.filter((text) => !output.includes(text));
  if (texts.length === 0) return;
  claims.claim(
    `it says ${texts.map((text) => JSON.stringify(text)).join(', ')}`,
    missing.length === 0,
    missing.length === 0 ? 'it does' : { missing, tail: tailOf(actionRun) },
  );
};

const expectNoApiWrites = ({ claims, stack }: Context, shop: Shop, label: string): void => {
  const writes = writesOf(auditOf(stack.auditLog, shop.user)).map(({ verb, uri }) => `${verb} ${uri}`);
  claims.claim(
    `${label}: nothing is written`,
    writes.length === 0,
    writes.length === 0 ? 'no write in the audit log' : writes,
  );
};

/**
 * Asserts that the release is rejected with the given reason before any write. If the case has an `allow` entry, also
 * asserts that `plan` then succeeds with a warning.
 */
export const refused = async (context: CheckContext, rejection: Refusal): Promise<Outcome> => {
  const shop = await openSetting(context, rejection);
  const before = await everything(context, shop);
  // The case sends no traffic. Without metrics, pre-flight does not query stable's health.
  const inputs: Inputs = { ...inputsOf(shop, rejection), metrics: '', prometheus: '', ...rejection.inputs };
  const actionRun = await startActionWithFiles(context, inputs, rejection).done;
  claimStatus(context, actionRun, 'rejected', rejection.reasonCode, 1);
  expectOutputContains(context, actionRun, toTextList(rejection.text));
  if (rejection.unsaid !== undefined) {
    const isInOutput = collectOutputText(actionRun).includes(rejection.unsaid);
    context.claims.claim(
      `it does not say "${rejection.unsaid}"`,
      !isInOutput,
      isInOutput ? tailOf(actionRun) : 'it does not',
    );
  }
  expectNoApiWrites(context, shop, 'refused');
  const override =
    rejection.allow === undefined ? '' : await runPlanWithAllow(context, shop, inputs, rejection, rejection.allow);
  claimAllEqual(context.claims, before, await everything(context, shop), []);
  const does = rejection.does ?? 'refuses before the first write';
  return { does, outcome: `refused \`${actionRun.outputs['reason-code']}\``, override };
};

const runPlanWithAllow = async (
  context: CheckContext,
  shop: Shop,
  inputs: Inputs,
  rejection: Refusal,
  allow: string,
): Promise<string> => {
  const actionRun = await startActionWithFiles(context, { ...inputs, allow, command: 'plan' }, rejection).done;
  claimStatus(context, actionRun, 'planned', 'planned', 0);
  expectOutputContains(context, actionRun, [...toTextList(rejection.text), `allowed by`]);
  expectNoApiWrites(context, shop, 'planned');
  return `\`allow: ${allow}\`: ${actionRun.outputs['status']}, with a warning`;
};

/** Creates the case's objects, and starts the traffic that runs from before the release until it has ended. */
const createSetupUnderLoad = async (context: CheckContext, setup: Release): Promise<Case> => {
  const shop = await openSetting(context, setup);
  const sender = setup.sender?.(shop) ?? httpSender(shop.host);
  await untilServed(sender);
  const rps = context.full ? 200 : 50;
  const traffic = startTraffic({ sender, rps, seed: `${context.seed} ${shop.namespace}` });
  await untilMeasured(shop);
  return { shop, before: await everything(context, shop), traffic };
};

/**
 * Asserts that no request failed, whether the rollout or a neighbouring object is to blame. A bad version's own
 * failures do not count.
 */
const expectNoLossOutsideBadVersion = async (
  context: CheckContext,
  { traffic }: Case,
  { version }: Release,
): Promise<string> => {
  const report = await traffic.end();
  const badVersion = version.includes('bad') ? version : '';
  const lostRequests = lostSince(traffic.answers, 0, badVersion);
  const lostCount = lostRequests.length + report.notSent;
  context.claims.figure({ kind: 'requests', sent: report.sent, lost: lostCount });
  const measured =
    badVersion === '' ? lostText(report) : `${lostCount} of ${report.sent} ${JSON.stringify(lostRequests.slice(0, 3))}`;
  context.claims.claim('no request is lost', lostCount === 0 && report.sent > 0, measured);
  return `${lostCount} of ${report.sent} lost`;
};

/**
 * Runs a release under load. Asserts that no request is lost, that other owners' objects are unchanged, and that
 * nothing is left behind.
 */
export const release = async (context: CheckContext, setup: Release): Promise<Released> => {
  const leaveGate = await context.gate.enter();
  try {
    const opened = await createSetupUnderLoad(context, setup);
    const { shop, before } = opened;
    const image = imageOf('checkout', setup.version);
    const inputs: Inputs = { ...inputsOf(shop, setup), image, ...setup.inputs };
    const action = startActionWithFiles(context, inputs, setup);
    const [actionRun] = await Promise.all([action.done, setup.meanwhile?.(opened, action)]);
    const lossText = await expectNoLossOutsideBadVersion(context, opened, setup);
    const isPromoted = setup.expect === 'promoted';
    const reasonCode = setup.reasonCode ?? (isPromoted ? 'completed' : 'metric-failed');
    claimStatus(context, actionRun, setup.expect, reasonCode, isPromoted ? 0 : 1);
    expectOutputContains(context, actionRun, toTextList(setup.text));
    await claimNothingLeft(context, shop, before, shop.namespace, ALL_KINDS);
    const except = [...(isPromoted ? ['Deployment/checkout'] : []), ...(setup.except ?? [])];
    claimAllEqual(context.claims, before, await everything(context, shop), except);
    if (isPromoted && setup.onlyImage !== false) await claimPromoted(context, opened, 'checkout', image);
    const statusText =
      actionRun.outputs['status'] === 'rolled-back' ? 'rolled back' : (actionRun.outputs['status'] ?? 'no status');
    const override = inputs['allow'] ? `\`allow: ${inputs['allow'].replaceAll('\n', ', ')}\`` : '';
    return { outcome: { does: setup.does, outcome: `${statusText}, ${lossText}`, override }, run: actionRun, opened };
  } finally {
    leaveGate();
  }
};

/** Runs a release under load and returns only its outcome, for a case that has no further assertions. */
export const released = async (context: CheckContext, setup: Release): Promise<Outcome> =>
  (await release(context, setup)).outcome;

/** Runs a release with an `allow` entry, for a setup that is rejected without it. */
export const allowed = (context: CheckContext, allow: string, setup: Release): Promise<Outcome> =>
  released(context, { ...setup, inputs: { ...setup.inputs, allow } });
