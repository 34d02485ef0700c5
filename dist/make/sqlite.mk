# SPDX-License-Identifier: Apache-2.0
#
# SQLite, which checks copies of users' databases (roles/agent/copier/sqlite.c). It is built as libraries.mk builds the others, once
# its own tools have joined the sources into one file. It keeps every function that a schema may name.
sqlite3_SRC     = sqlite3.c ext/misc/shathree.c
sqlite3_OMIT    = DEPRECATED LOAD_EXTENSION SHARED_CACHE DESERIALIZE TRACE PROGRESS_CALLBACK AUTHORIZATION DECLTYPE
sqlite3_CFLAGS  = -I. -DSQLITE_CORE -DSQLITE_THREADSAFE=0 -DSQLITE_DEFAULT_MEMSTATUS=0 -DSQLITE_TEMP_STORE=3 -DSQLITE_UNTESTABLE \
	-DSQLITE_ENABLE_UNKNOWN_SQL_FUNCTION $(sqlite3_OMIT:%=-DSQLITE_OMIT_%) $(if $(findstring /san/,$@),-O0,-Os)
sqlite3_HEADERS = sqlite3.h
LIBS += sqlite3
SQLITE = $(call src,sqlite3)
UNPACKED := $(filter-out $(SQLITE)/.unpacked,$(UNPACKED))

$(foreach f,musl san,$(eval $(call library,$(f),sqlite3)))
$(call archives,sqlite3): $(SQLITE)/sqlite3.c
$(SQLITE)/sqlite3.c: $(SQLITE)/.unpacked
	@$(call say,GEN,$@)
	$(Q)cd $(@D) && { ./configure --disable-tcl CC='$(GCC)' && MAKEFLAGS= make sqlite3.c; } >configure.log 2>&1 || { cat configure.log; exit 1; }
$(foreach f,musl san fuzz,$(B)/$(f)/obj/roles/agent/copier/sqlite.o): $(SQLITE)/.unpacked
