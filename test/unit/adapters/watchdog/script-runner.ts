import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { WatchdogOrders } from '../../../../src/base/ports/watchdog.ts';
import { buildWatchdogJobManifest, STATE_CONFIG_MAP_UID } from './orders.ts';
import { resolveContainerInvocation } from './pod.ts';

/**
 * Runs the watchdog script under the local `sh`, with mocks of `kubectl` and `sleep` that simulate a cluster in files.
 * Time only advances when the script sleeps, so a test never waits in real time.
 */

/** A mock kubectl. Like the real one, it ignores the in-cluster configuration when it gets `--request-timeout`. */
const MOCK_KUBECTL_SCRIPT = `#!/bin/sh
limit=
while [ $# -gt 0 ]; do case $1 in --namespace) space=$2; shift 2 ;; --request-timeout=*) limit=$1; shift ;; *) break ;; esac; done
if [ -z "$limit" ]; then echo 'a call without a time limit' >&2; exit 64; fi
if [ ! -s "\${KUBECONFIG:-}" ]; then echo 'The connection to the server localhost:8080 was refused' >&2; exit 1; fi
if [ -e "$WORLD/down" ]; then echo 'Unable to connect to the server' >&2; exit 1; fi
read -r now < "$WORLD/clock"
case "$1 $2" in
  'get leases.v1.coordination.k8s.io' | 'get configmaps') cat "$WORLD/$2" ;;
  get*)
    if [ -e "$WORLD/unseen-$2-$3" ]; then cat "$WORLD/unseen-$2-$3" >&2; exit 1; fi
    cat "$WORLD/mark-$2-$3"
    ;;
  patch*)
    for patch; do :; done
    if [ "$space" = shop ]; then name=$3; else name="$3@$space"; fi
    printf '%s\\t%s\\t%s\\t%s\\n' "$now" "$2" "$name" "$patch" >> "$WORLD/patches"
    if [ -e "$WORLD/refuse-$2-$3" ]; then cat "$WORLD/refuse-$2-$3" >&2; exit 1; fi
    ;;
  *) echo "not expected: $*" >&2; exit 64 ;;
esac
`;

/**
 * A mock `sleep` that advances the clock and then runs the test's events. It terminates the watchdog script at the end
 * time.
 */
const MOCK_SLEEP_SCRIPT = `#!/bin/sh
read -r now < "$WORLD/clock"
now=$((now + $1))
echo "$now" > "$WORLD/clock"
. "$WORLD/story"
if [ "$now" -ge "$END" ]; then kill -TERM "$PPID"; fi
`;

/** Returns a shell command that renews the Lease. This and the other `sh…` helpers are the events of a test. */
export const shRenewLease = (holder = 'runner'): string =>
  `printf 'lease-uid %s ${holder}' "$now" > "$WORLD/leases.v1.coordination.k8s.io"`;
export const shReleaseLease = `printf 'lease-uid %s ' "$now" > "$WORLD/leases.v1.coordination.k8s.io"`;
export const shDeleteLease = ': > "$WORLD/leases.v1.coordination.k8s.io"';
export const shDeleteState = ': > "$WORLD/configmaps"';
export const shSetHold = (hold: string): string => `printf '${STATE_CONFIG_MAP_UID} ${hold}' > "$WORLD/configmaps"`;
export const shRemoveRollbackToken = (object: string): string => `: > "$WORLD/mark-${object}"`;
export const shSetForeignRollbackToken = (object: string): string => `printf r2 > "$WORLD/mark-${object}"`;
export const shRejectPatches = (object: string, errorText = 'The request is invalid'): string =>
  `echo '${errorText}' > "$WORLD/refuse-${object}"`;
export const shAcceptPatches = (object: string): string => `rm -f "$WORLD/refuse-${object}"`;
export const shFailReads = (object: string, errorText: string): string =>
  `echo '${errorText}' > "$WORLD/unseen-${object}"`;
export const shStopApiServer = ': > "$WORLD/down"';
export const shStartApiServer = 'rm -f "$WORLD/down"';

export const runAtSecond = (from: number, ...commands: readonly string[]): string =>
  `if [ "$now" -eq ${from} ]; then ${commands.join('; ')}; fi`;
export const runUntilSecond = (end: number, command: string): string => `if [ "$now" -lt ${end} ]; then ${command}; fi`;
export const runFromSecond = (from: number, command: string): string =>
  `if [ "$now" -ge ${from} ]; then ${command}; fi`;

export interface WatchdogScriptResult {
  readonly exitCode: number | null;
  /** The patches that the script sent, each with its time in seconds and its object as `resource-name`. */
  readonly patches: readonly { readonly at: number; readonly object: string; readonly patch: string }[];
  readonly log: string;
  readonly errors: string;
  /** The value that the readiness probe would read, which is `yes` while the script can see the Lease. */
  readonly sees: string;
  /** The kubeconfig that the script wrote. */
  readonly kubeconfig: string;
}

const writeWorldFile = (folder: string, name: string, text: string, mode = 0o644): void =>
  fs.writeFileSync(join(folder, name), text, { mode });

const readWorldFile = (folder: string, name: string): string =>
  fs.existsSync(join(folder, name)) ? fs.readFileSync(join(folder, name), 'utf8').trim() : '';

/** Runs the watchdog Job's container from second 0 to `end`. The Lease was last renewed at second 0. */
export const runWatchdogScript = (
  orders: WatchdogOrders,
  events: readonly string[],
  end = 200,
  host = '10.96.0.1',
): WatchdogScriptResult => {
  const { command, args, env } = resolveContainerInvocation(buildWatchdogJobManifest(orders));
  const world = fs.mkdtempSync(join(tmpdir(), 'canary-watchdog-'));
  try {
    writeWorldFile(world, 'kubectl', MOCK_KUBECTL_SCRIPT, 0o755);
    writeWorldFile(world, 'sleep', MOCK_SLEEP_SCRIPT, 0o755);
    writeWorldFile(world, 'clock', '0\n');
    writeWorldFile(world, 'patches', '');
    writeWorldFile(world, 'configmaps', `${STATE_CONFIG_MAP_UID} `);
    writeWorldFile(world, 'leases.v1.coordination.k8s.io', 'lease-uid 0 runner');
    for (const { ref } of [
      ...orders.rollbackPatches,
      ...(orders.fallbackSelectorPatch === null ? [] : [orders.fallbackSelectorPatch]),
    ])
      writeWorldFile(
        world,
        `mark-${findResourceArgument(args, ref.name)}-${ref.name}`,
        orders.guard.rollbackToken.value,
      );
    writeWorldFile(world, 'story', `${events.join('\n')}\n`);
    const [program = 'sh', ...programArgs] = [...command, ...args];
    const run = spawnSync(program, programArgs, {
      encoding: 'utf8',
      env: {
        ...env,
        KUBERNETES_SERVICE_HOST: host,
        KUBERNETES_SERVICE_PORT: '443',
        HOME: world,
        CLOCK: join(world, 'clock'),
        WORLD: world,
        END: String(end),
        PATH: `${world}:${process.env['PATH']}`,
      },
    });
    const patches = fs
      .readFileSync(join(world, 'patches'), 'utf8')
      .split('\n')
      .filter((line) => line !== '');
    return {
      exitCode: run.status,
      patches: patches.map((line) => {
        const [when, resource, name, ...patch] = line.split('\t');
        return { at: Number(when), object: `${resource}-${name}`, patch: patch.join('\t') };
      }),
      log: run.stdout,
      errors: run.stderr,
      sees: readWorldFile(world, 'sees'),
      kubeconfig: readWorldFile(world, 'kubeconfig'),
    };
  } finally {
    fs.rmSync(world, { recursive: true });
  }
};

/**
 * Finds an object's resource type in the script's arguments. Defaults to `services`, because the last-resort Service is
 * not an argument.
 */
const findResourceArgument = (args: readonly string[], name: string): string =>
  args[args.indexOf(name) - 1] ?? 'services';
