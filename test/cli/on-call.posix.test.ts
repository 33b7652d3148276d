import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { INPUTS } from '../../src/config/inputs/inputs.ts';
import { SUBCOMMANDS } from '../../src/front-ends/cli/subcommands.ts';
import { STABLE_IMAGE } from '../acceptance/harness/shop.ts';
import { GOOD_RELEASE_ARGS, readStableImage, runOnLaptop, withLaptopAndCluster } from './laptop.ts';

test(
  'history lists a release from a laptop, and says where it searched if there is none',
  withLaptopAndCluster({}, async (laptop, shop) => {
    const before = await laptop.run(['history', 'checkout', '-n', 'shop']);
    await laptop.run(['run', ...GOOD_RELEASE_ARGS, '-n', 'shop', '--interval', '1s', '--yes']);
    const text = await laptop.run(['history', 'checkout', '-n', 'shop']);
    const json = await laptop.run(['history', '-A', '-o', 'json']);

    expect(before).toMatchObject({ code: 0, stdout: '' });
    expect(before.stderr).toContain(`${new URL(shop.cluster.url).origin}, namespace shop, Deployment checkout`);
    expect(text.stdout.split('\n')[1]?.split(/ {2,}/).slice(1)).toEqual([
      'shop/checkout',
      '1.4.2',
      'promoted',
      'completed',
      'ada (CLI)',
      '-',
    ]);
    expect(JSON.parse(json.stdout).releases).toMatchObject([{ namespace: 'shop', status: 'promoted' }]);
  }),
);

test(
  'status and abort point to `status -A` if they lack the namespace or the name',
  withLaptopAndCluster({}, async (laptop) => {
    const status = await laptop.run(['status']);
    const abort = await laptop.run(['abort', '-n', 'shop']);

    expect(status).toMatchObject({ code: 0, stdout: expect.stringContaining('status -A') });
    expect(abort).toMatchObject({ code: 2, stderr: expect.stringContaining('abort NAME -n') });
  }),
);

test(
  'rollback names --skip-analysis once before it shifts traffic, and that advice works',
  withLaptopAndCluster({}, async (laptop, shop) => {
    await laptop.run(['run', ...GOOD_RELEASE_ARGS, '--interval', '1s', '--yes']);
    const slow = laptop.start(['rollback', 'checkout', '--drain', '1s']);
    await slow.prints(/--skip-analysis[\s\S]*Holding for/);
    slow.child.kill('SIGINT');
    expect((await slow.done).stderr.match(/at least 5m.*--skip-analysis/g)).toHaveLength(1);

    const fast = await laptop.run(['rollback', 'checkout', '--drain', '1s', '--skip-analysis']);
    expect([fast.code, readStableImage(shop)]).toEqual([0, STABLE_IMAGE]);
    expect(fast.stderr).not.toMatch(/at least .*--skip-analysis/);
  }),
);

test(
  'with two apps, a bare status and history cover both, and a bare abort or sweep only names the second',
  withLaptopAndCluster({}, async (laptop) => {
    const steps = [{ namespace: 'carts' }, { namespace: 'shop', config: 'checkout.yml' }].map((inputs) => ({
      uses: 'acme/canary-rollout@v1',
      with: inputs,
    }));
    await laptop.run(['run', ...GOOD_RELEASE_ARGS, '--interval=1s', '--until=50', '--yes']);
    laptop.write('.github/workflows/release.yml', JSON.stringify({ jobs: { release: { steps } } }));
    laptop.write('.github/canary.yml', 'deployment: cart');
    laptop.write('checkout.yml', 'deployment: checkout');
    const readJson = async (args: readonly string[], env = {}) =>
      JSON.parse((await laptop.run([...args, '-o', 'json'], env)).stdout);

    const abort = await laptop.run(['abort']);
    expect(abort).toMatchObject({ code: 2, stderr: expect.stringContaining('abort checkout -n shop') });
    expect(abort.stderr).not.toContain('rollback');
    expect((await laptop.run(['sweep'])).stderr).toContain('sweep checkout -n shop');
    expect((await readJson(['status'])).rollouts).toMatchObject([{ deployment: 'checkout', phase: 'paused' }]);
    expect((await readJson(['status', '-n', 'carts'])).rollouts).toEqual([]);
    expect((await readJson(['status'], { CI: 'true' })).rollouts).toEqual([]);

    await laptop.run(['abort', 'checkout', '-n', 'shop']);
    expect((await readJson(['history'])).releases).toMatchObject([{ deployment: 'checkout', status: 'aborted' }]);
    expect(await laptop.run(['status', '-n', 'shop'])).toMatchObject({
      stdout: expect.stringContaining('cart, checkout'),
      stderr: expect.not.stringContaining('Warning'),
    });
  }),
);

test('run --help fits on two screens of 80x24, and --help-all has every input', () =>
  runOnLaptop({}, async (laptop) => {
    const short = await laptop.run(['run', '--help']);
    const full = await laptop.run(['run', '--help-all']);
    const rows = short.stdout
      .trimEnd()
      .split('\n')
      .map((line) => Math.ceil(line.length / 80) || 1);

    expect([short.code, full.code]).toEqual([0, 0]);
    expect(rows.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(48);
    expect(INPUTS.map(({ name }) => name).filter((name) => !full.stdout.includes(`--${name}`))).toEqual(['command']);
  }));

test('bash completes commands, flags and their values', () =>
  runOnLaptop({}, async (laptop) => {
    const script = laptop.write('completion.sh', (await laptop.run(['completion', 'bash'])).stdout);
    const complete = (...words: string[]) => {
      const call = `source "$0"; COMP_WORDS=(canary-rollout "$@"); COMP_CWORD=$#; _canary_rollout; echo "\${COMPREPLY[*]}"`;
      return execFileSync('bash', ['-c', call, script, ...words], { encoding: 'utf8' }).trim();
    };

    expect(complete('').split(' ')).toEqual(expect.arrayContaining(SUBCOMMANDS.map(({ name }) => name)));
    expect(complete('-n', 'run', 'hi')).toBe('history');
    expect(complete('status', '--watc')).toContain('--watch ');
    expect(complete('run', '--mode', '')).toBe('decide dry-run');
    expect(complete('run', '--output', '=', 'j')).toBe('json');
    expect(complete('run', '--slack-tok')).toBe('--slack-token-file');
    expect(complete('run', '--config', '')).toBe('');
  }));
