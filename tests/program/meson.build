process_test_tools += executable('sign-mail', 'sign_mail.c',
  implicit_include_directories: false, c_args: shown['all'], link_with: [mailauth, base], dependencies: [threads, crypto])
process_test_tools += executable('try-target', 'try_target.c',
  implicit_include_directories: false, c_args: shown['all'], link_with: [backup, net, confine, xml, base], dependencies: [threads, crypto, ssl, curl, git2])
process_test_tools += executable('judge-mail', 'judge_mail.c', '../unit/dns_facts.c', c_args: [shown['all'], '-I' + meson.current_source_dir() / '..'],
  link_with: [mailauth, net, confine, base], dependencies: program_needs)

# The program's own objects, without the libraries that only a node uses.  Loading those is most of the cost of a command
# that a running node answers, and the tests run tens of thousands of them (tests/node.py).
if get_option('b_sanitize') == 'none'
  archives = []
  foreach part : program_parts + regex
    archives += part.full_path()
  endforeach
  process_test_tools += executable('posthorn-client', objects: posthorn.extract_objects('main.c'), pie: false,
    link_args: archives + ['-no-pie', '-Wl,-z,lazy', '-Wl,--unresolved-symbols=ignore-all'], link_depends: posthorn,
    dependencies: [threads, crypto, glib, icu, idn2, jansson, ldns, xxhash])
endif

process_test_tools += executable('posthorn-faulty', 'faulty_parsers.c', objects: posthorn.extract_objects('main.c'),
  implicit_include_directories: false, c_args: shown['all'], link_with: program_parts, dependencies: [program_needs, quick_crypto],
  link_args: '-Wl,--wrap=scan_parse,--wrap=html_feed,--wrap=charset_decoder_feed,--wrap=helper_serve_parse')
