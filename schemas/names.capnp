@0xa3c07d9be15f2846;
# Annotations that name the namespace or package of generated code.
#
# Code generators recognize annotations by id. These have the ids from c++.capnp, go.capnp and
# java.capnp, so the schemas compile wherever `capnp` is installed, without those files. A schema of
# your own that imports one of these schemas must also take its annotations from here, because the
# compiler accepts each id only once.

annotation cxxNamespace @0xb9c6f99ebf805f2c (file) :Text;
annotation goPackage @0xbea97f1023792be0 (file) :Text;
annotation goImport @0xe130b601260e44b5 (file) :Text;
annotation javaPackage @0x9ee4c8f803b3b596 (file) :Text;
annotation javaOuterClassname @0x9b066bb4881f7cd3 (file) :Text;

$cxxNamespace("raft::names");
$goPackage("names");
$goImport("raft/names");
$javaPackage("raft");
$javaOuterClassname("Names");
