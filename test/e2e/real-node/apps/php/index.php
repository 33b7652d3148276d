<?php
// Like many frameworks, the app catches its exceptions and logs them to a file. The image sets VERSION and FAULT.

function handle(string $path, string $fault): string
{
    if ($path === '/healthz') {
        return 'ok';
    }
    if ($fault === 'hang') {
        sleep(3600);
    }
    if ($path === '/api/pay' && $fault === 'fail-pay') {
        throw new RuntimeException('no currency');
    }
    usleep(10_000);
    return '{"ok":true}';
}

header('x-version: ' . getenv('VERSION'));
try {
    echo handle(parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH), getenv('FAULT'));
} catch (Throwable $error) {
    error_log("$error\n", 3, '/tmp/app.log');
    http_response_code(500);
}
