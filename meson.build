project('posthorn', 'c',
  version: '1.1.0',
  license: 'ISC',
  meson_version: '>=1.0',
  default_options: ['warning_level=2', 'buildtype=debugoptimized', 'b_pie=true', 'b_ndebug=false', 'b_lundef=false'])

cc = meson.get_compiler('c')
compilers = {'gcc': '>=16', 'clang': '>=22'}
if cc.get_id() not in compilers or not cc.version().version_compare(compilers[cc.get_id()])
  error(('Posthorn is written in C23 and needs GCC 16 or clang 22, but the compiler is @0@ @1@. On Debian, run '
    + '"apt install clang-22", and set up a new build directory with CC=clang-22.').format(cc.get_id(), cc.version()))
endif
add_project_arguments('-std=c23', language: 'c') # the meson of Debian 12 does not know c_std=c23
add_project_arguments(cc.get_supported_arguments(
  '-Wconversion', '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wvla', '-Wno-sign-conversion',
  '-Wno-missing-field-initializers', '-fstack-protector-strong', '-fstack-clash-protection', '-fcf-protection',
  '-mbranch-protection=standard', '-fno-strict-aliasing', '-D_GNU_SOURCE'), language: 'c')
# Nodes of all architectures must compute the same from the same bytes, and on ARM a char is unsigned by default.
if cc.get_define('__CHAR_UNSIGNED__') != ''
  add_project_arguments('-fsigned-char', language: 'c')
endif
add_project_link_arguments(cc.get_supported_link_arguments('-Wl,-z,relro', '-Wl,-z,now', '-Wl,-z,noexecstack'), language: 'c')
if get_option('b_sanitize') == 'none'
  add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=3', language: 'c')
elif get_option('b_sanitize').contains('undefined')
  # A trap is quicker to build and to run than a message, and ASan shows where it was (handle_sigill=1).
  add_project_arguments('-fsanitize-trap=undefined', language: 'c')
endif
# What is built names no folder of the machine that built it, so ccache knows it in other clones; gdb finds the sources from
# the root of the tree.
add_project_arguments(cc.get_supported_arguments('-ffile-prefix-map=' + meson.project_source_root() + '/='), language: 'c')
# Coverage feedback for the fuzzers makes code slower to build and to run, so the modules in `not_fuzzed` do without it; the few
# parsers in them are compiled again with their fuzzers (tests/fuzz/meson.build).  In the same build, optimizing the modules in
# `not_fuzzed` and `not_optimized` would take longer than their tests then save.
traced = get_option('fuzzing') ? ['-fsanitize=fuzzer-no-link'] : []
unoptimized = get_option('fuzzing') ? ['-O0'] : []
not_fuzzed = ['services/system', 'services/credentials', 'services/ldap', 'services/dns', 'services/bucket',
  'import/engine', 'admin', 'main', 'main/offline', 'node', 'node/delivery', 'node/http', 'node/push', 'node/domain_reports', 'queue/outbound']
not_optimized = ['backup', 'import/host', 'filter/bayes', 'jmapd', 'lib/acme', 'lib/auth', 'lib/dnscheck', 'conf']

threads = dependency('threads')
crypto = dependency('libcrypto')
ssl = dependency('libssl')
xxhash = dependency('libxxhash')
deflate = dependency('libdeflate')
zlib = dependency('zlib')
libarchive = dependency('libarchive')
git2 = dependency('libgit2')
idn2 = dependency('libidn2')
curl = dependency('libcurl')
unbound = cc.find_library('unbound', has_headers: 'unbound.h') # its pkg-config file asks for libevent, too
ldap = [dependency('ldap'), dependency('lber')]
ldns = dependency('ldns')
glib = dependency('glib-2.0')
lmdb = dependency('lmdb')
sqlite = dependency('sqlite3')
lz4 = dependency('liblz4')
argon2 = dependency('libargon2')
crypt = cc.find_library('crypt')
jansson = dependency('jansson')
expat = dependency('expat')
libical = cc.find_library('ical', has_headers: 'libical/ical.h') # its pkg-config file adds libraries that we do not use
icu = [dependency('icu-i18n'), dependency('icu-uc')]
nghttp2 = dependency('libnghttp2')
cjose = dependency('cjose')
psl = dependency('libpsl')
seccomp = dependency('libseccomp')
# libev without its event.o, whose functions have the names of libevent's: libunbound would call them.
cc.has_header('ev.h', required: true)
libev = meson.current_build_dir() / 'libev.a'
run_command('sh', '-c', 'cp "$("$@" -print-file-name=libev.a)" "$0" && ar d "$0" event.o', libev, cc.cmd_array(), check: true)
ev = declare_dependency(dependencies: cc.find_library('m'), link_args: libev)
cmocka = dependency('cmocka', required: get_option('tests'))
gmime = dependency('gmime-3.0', required: get_option('tests'))

# The modules, from the bottom up.  Each is one library, whose meson.build sets:
#   uses     modules above it in this list, or single headers of them
#   public   the headers that its users may include
# A subdirectory without a meson.build is part of the module around it.
# `shown/MODULE` holds links to just what the module may include, so a wrong include does not compile.
modules = [
  'lib/base', 'lib/confine', 'lib/regex', 'lib/xml',
  'lib/age', 'lib/net', 'lib/auth', 'lib/acme', 'lib/webpush', 'lib/webauthn', 'lib/oidc',
  'lib/mailauth', 'lib/dnscheck', 'lib/dnspublish',
  'objstore',
  'mailbox', 'mime', 'search',
  'ical',
  'msgtrace',
  'reports',
  'merge',
  'replicate', 'replicate/cluster', 'replicate/erasure',
  'filter/sieve', 'filter/managesieve', 'filter/bayes', 'filter/external', 'filter/score',
  'helper',
  'smtpd', 'sendmail',
  'imapd',
  'popd',
  'httpd',
  'queue', 'queue/outbound',
  'jmapd',
  'conf',
  'backup',
  'import/sources', 'import/host', 'import',
  'services/system', 'services/credentials', 'services/ldap', 'services/dns', 'services/bucket',
  'groupware',
  'import/engine',
  'davd',
  'admin',
  'node', 'node/domain_reports', 'node/delivery', 'node/push', 'node/http',
  'migrate',
  'main/offline', 'main',
]
show = find_program('tests/show-headers')
shown = meson.current_build_dir() / 'shown'
offered = {}
foreach directory : modules
  module = {
    'implicit_include_directories': false,
    'c_args': ['-I' + shown / directory.underscorify()] + (directory in not_fuzzed ? [] : traced)
      + (directory in not_fuzzed + not_optimized ? unoptimized : []),
  }
  subdir(directory)
  offers = []
  foreach header : public
    offers += directory / header
  endforeach
  offered += {directory: offers}
  visible = [directory]
  foreach used : uses
    visible += used.endswith('.h') ? [used] : offered[used]
  endforeach
  run_command(show, meson.current_source_dir(), shown / directory.underscorify(), visible, check: true)
endforeach
run_command(show, meson.current_source_dir(), shown / 'bench', 'bench', offered['lib/base'], check: true)
shown = {'all': '-I' + meson.current_source_dir(), 'bench': '-I' + shown / 'bench'}

subdir('contrib/portable')
if get_option('tests')
  subdir('tests')
  subdir('bench')
endif

# Where people look on Debian: man pages (main/meson.build), /usr/share/doc, and a folder of units that systemd reads, under
# /usr/local as well as under /usr.  The unit names the program where it is installed.
documents = get_option('datadir') / 'doc' / 'posthorn'
configure_file(input: 'contrib/posthorn.service', output: 'posthorn.service', capture: true,
  command: ['sed', 's|/usr/local/bin/|' + get_option('prefix') / get_option('bindir') + '/|', '@INPUT@'],
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
install_data('contrib/posthorn.conf', 'contrib/prometheus-alerts.yml', 'contrib/grafana-dashboard.json',
  install_dir: documents / 'examples')
# Debian's zsh reads site-functions only under /usr/local; packages use vendor-completions.
zsh_functions = get_option('prefix') == '/usr' ? 'vendor-completions' : 'site-functions'
install_data('contrib/completion/posthorn.bash', rename: 'posthorn',
  install_dir: get_option('datadir') / 'bash-completion' / 'completions')
install_data('contrib/completion/posthorn.zsh', rename: '_posthorn', install_dir: get_option('datadir') / 'zsh' / zsh_functions)
install_data('contrib/completion/posthorn.fish', install_dir: get_option('datadir') / 'fish' / 'vendor_completions.d')
install_data('README.md', 'CHANGELOG.md', 'LICENSE', install_dir: documents)
install_subdir('docs', install_dir: documents, exclude_directories: 'man')
# Without its generators, the node has no manual to serve, and its pages show no Help link.
if find_program('mkdocs', required: false).found() and find_program('mandoc', required: false).found()
  meson.add_install_script('web/manual/build')
endif
