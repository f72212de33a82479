uses = ['lib/base', 'lib/net']
public = ['claims.h', 'code_flow.h', 'form.h', 'jwks.h', 'jwt.h', 'provider.h', 'token.h']

oidc = static_library('oidc',
  'claims.c',
  'code_flow.c',
  'form.c',
  'jwks.c',
  'jwt.c',
  'provider.c',
  'token.c',
  kwargs: module, dependencies: [threads, crypto, jansson, cjose])
