http_host_include = '-I' + meson.current_source_dir()
http_host = static_library('http_host', 'http_host.c', implicit_include_directories: false,
  c_args: [shown['all'], http_host_include])

run_http_transcripts = executable('run-http-transcripts', 'run-transcripts.c', implicit_include_directories: false,
  c_args: [shown['all'], http_host_include], link_with: [http_host, httpd, base], dependencies: [transcripts, nghttp2, threads])
foreach transcript : [
    'bad-chunk',
    'bad-length',
    'bad-version',
    'bare-lf',
    'blank-before-colon',
    'bodies',
    'broken',
    'chunked-and-length',
    'clear',
    'collected',
    'drain',
    'drain-events',
    'expect',
    'expect-refused',
    'folded',
    'get',
    'long-head',
    'long-line',
    'lost',
    'many-fields',
    'no-host',
    'not-http',
    'nul',
    'other-coding',
    'pipelined',
    'private',
    'private-refused',
    'proxy',
    'routes',
    'slow',
    'streams',
    'tags',
    'too-much',
    'two-hosts',
    'two-lengths',
  ]
  test('http ' + transcript, run_http_transcripts, args: files(transcript + '.t'), suite: 'http')
endforeach
test('http two', executable('test_two', 'test_two.c', implicit_include_directories: false,
  c_args: [shown['all'], http_host_include, '-I' + meson.current_source_dir() / '..' / 'unit'], link_with: [http_host, httpd, base],
  dependencies: [cmocka, nghttp2, threads]), suite: 'http')
