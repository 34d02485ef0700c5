# SPDX-License-Identifier: Apache-2.0
require 'rack'

run(lambda do |env|
  request = Rack::Request.new(env)
  [200, {}, ["rack #{request.ip} #{request.scheme} #{request.host}\n"]]
end)
